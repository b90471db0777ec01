/**
 * The modules that `load` can import, each by its path. The list gives them their types, and shows
 * them to `deno compile` and to `main.ts`.
 */
export const parts = {
  "./process/run_server": () => import("./process/run_server.ts"),
  "./process/deno_launcher": () => import("./process/deno_launcher.ts"),
  "./process/sidecar_command": () => import("./process/sidecar_command.ts"),
  "../core/net/channel": () => import("../core/net/channel.ts"),
  "../core/net/runtime/deno_release": () =>
    import("../core/net/runtime/deno_release.ts"),
  "../router/once/local_services": () =>
    import("../router/once/local_services.ts"),
  "../router/once/prepare_workers": () =>
    import("../router/once/prepare_workers.ts"),
  "../pipelines/apply/admin_client": () =>
    import("../pipelines/apply/admin_client.ts"),
  "../pipelines/apply/joint_client": () =>
    import("../pipelines/apply/joint_client.ts"),
  "../../clients/backup_client": () => import("../../clients/backup_client.ts"),
  "../../clients/checkpoint_client": () =>
    import("../../clients/checkpoint_client.ts"),
  "../../clients/cluster_client": () =>
    import("../../clients/cluster_client.ts"),
  "../../clients/dead_letter_client": () =>
    import("../../clients/dead_letter_client.ts"),
  "../../clients/history_client": () =>
    import("../../clients/history_client.ts"),
  "../../clients/registry_client": () =>
    import("../../clients/registry_client.ts"),
  "../../clients/router_channel": () =>
    import("../../clients/router_channel.ts"),
  "../../clients/source_client": () => import("../../clients/source_client.ts"),
  "../../clients/tail_client": () => import("../../clients/tail_client.ts"),
  "../../clients/verify_client": () => import("../../clients/verify_client.ts"),
  "./commands/access/access": () => import("./commands/access/access.ts"),
  "./commands/test/suite": () => import("./commands/test/suite.ts"),
  "./commands/cluster/backups": () => import("./commands/cluster/backups.ts"),
  "./commands/cluster/cluster": () => import("./commands/cluster/cluster.ts"),
  "./commands/cluster/recover": () => import("./commands/cluster/recover.ts"),
  "./commands/cluster/tokens": () => import("./commands/cluster/tokens.ts"),
  "./commands/connectors/connectors": () =>
    import("./commands/connectors/connectors.ts"),
  "./commands/copy/copy_command": () =>
    import("./commands/copy/copy_command.ts"),
  "./commands/copy/copy_job": () => import("./commands/copy/copy_job.ts"),
  "./commands/dev/dev": () => import("./commands/dev/dev.ts"),
  "../pipelines/files/files": () => import("../pipelines/files/files.ts"),
  "./commands/init/init": () => import("./commands/init/init.ts"),
  "./commands/dead_letters/letters": () =>
    import("./commands/dead_letters/letters.ts"),
  "./commands/dead_letters/local_commands": () =>
    import("./commands/dead_letters/local_commands.ts"),
  "./commands/dead_letters/replays": () =>
    import("./commands/dead_letters/replays.ts"),
  "./commands/mirror/cutover": () => import("./commands/mirror/cutover.ts"),
  "./commands/mirror/mirrors": () => import("./commands/mirror/mirrors.ts"),
  "./commands/mirror/verify": () => import("./commands/mirror/verify.ts"),
  "./commands/once/once": () => import("./commands/once/once.ts"),
  "./commands/once/once_command": () =>
    import("./commands/once/once_command.ts"),
  "./commands/peek/peek": () => import("./commands/peek/peek.ts"),
  "./commands/pipeline_file/chosen_pipeline": () =>
    import("./commands/pipeline_file/chosen_pipeline.ts"),
  "./commands/pipeline_file/pipeline_schema": () =>
    import("./commands/pipeline_file/pipeline_schema.ts"),
  "./commands/pipelines/apply": () => import("./commands/pipelines/apply.ts"),
  "./commands/pipelines/outdated": () =>
    import("./commands/pipelines/outdated.ts"),
  "./commands/pipelines/history": () =>
    import("./commands/pipelines/history.ts"),
  "./commands/pipelines/pipelines": () =>
    import("./commands/pipelines/pipelines.ts"),
  "./commands/records/push": () => import("./commands/records/push.ts"),
  "./commands/records/run": () => import("./commands/records/run.ts"),
  "./commands/records/tail": () => import("./commands/records/tail.ts"),
  "./commands/records/trace": () => import("./commands/records/trace.ts"),
  "./render": () => import("./render.ts"),
  "./commands/serve/serve": () => import("./commands/serve/serve.ts"),
  "./commands/services/check_service": () =>
    import("./commands/services/check_service.ts"),
  "./commands/services/checkpoints": () =>
    import("./commands/services/checkpoints.ts"),
  "./commands/services/proto": () => import("./commands/services/proto.ts"),
  "./session": () => import("./session.ts"),
  "./commands/sources/gaps": () => import("./commands/sources/gaps.ts"),
  "./commands/sources/offsets": () => import("./commands/sources/offsets.ts"),
  "./commands/sources/trigger": () => import("./commands/sources/trigger.ts"),
  "./commands/status/dashboard": () => import("./commands/status/dashboard.ts"),
  "./commands/status/problems": () => import("./commands/status/problems.ts"),
  "./commands/status/status": () => import("./commands/status/status.ts"),
};
