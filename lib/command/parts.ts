/**
 * The modules that `load` can import, each by its path. The list gives them their types, and shows
 * them to `deno compile` and to `main.ts`.
 */
export const parts = {
  "../cli/command": () => import("../cli/command.ts"),
  "../cli/deno_launcher": () => import("../cli/deno_launcher.ts"),
  "../cli/sidecar_command": () => import("../cli/sidecar_command.ts"),
  "../net/channel": () => import("../net/channel.ts"),
  "../net/runtime/deno_release": () => import("../net/runtime/deno_release.ts"),
  "../once/local_services": () => import("../once/local_services.ts"),
  "../once/prepare_workers": () => import("../once/prepare_workers.ts"),
  "../apply/admin_client": () => import("../apply/admin_client.ts"),
  "../apply/joint_client": () => import("../apply/joint_client.ts"),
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
  "./access/access": () => import("./access/access.ts"),
  "./cases/suite": () => import("./cases/suite.ts"),
  "./cluster/backups": () => import("./cluster/backups.ts"),
  "./cluster/cluster": () => import("./cluster/cluster.ts"),
  "./cluster/recover": () => import("./cluster/recover.ts"),
  "./cluster/tokens": () => import("./cluster/tokens.ts"),
  "./connectors/connectors": () => import("./connectors/connectors.ts"),
  "./copy/copy_command": () => import("./copy/copy_command.ts"),
  "./copy/copy_job": () => import("./copy/copy_job.ts"),
  "../apply/files": () => import("../apply/files.ts"),
  "./init/init": () => import("./init/init.ts"),
  "./letters/letters": () => import("./letters/letters.ts"),
  "./letters/local_commands": () => import("./letters/local_commands.ts"),
  "./letters/replays": () => import("./letters/replays.ts"),
  "./mirrors/cutover": () => import("./mirrors/cutover.ts"),
  "./mirrors/mirrors": () => import("./mirrors/mirrors.ts"),
  "./mirrors/verify": () => import("./mirrors/verify.ts"),
  "./once/once": () => import("./once/once.ts"),
  "./once/once_command": () => import("./once/once_command.ts"),
  "./peek/peek": () => import("./peek/peek.ts"),
  "./pipeline_file/chosen_pipeline": () =>
    import("./pipeline_file/chosen_pipeline.ts"),
  "./pipeline_file/pipeline_schema": () =>
    import("./pipeline_file/pipeline_schema.ts"),
  "./pipelines/apply": () => import("./pipelines/apply.ts"),
  "./pipelines/history": () => import("./pipelines/history.ts"),
  "./pipelines/pipelines": () => import("./pipelines/pipelines.ts"),
  "./records/push": () => import("./records/push.ts"),
  "./records/run": () => import("./records/run.ts"),
  "./records/tail": () => import("./records/tail.ts"),
  "./records/trace": () => import("./records/trace.ts"),
  "./render": () => import("./render.ts"),
  "./serve/serve": () => import("./serve/serve.ts"),
  "./services/check_service": () => import("./services/check_service.ts"),
  "./services/proto": () => import("./services/proto.ts"),
  "./session": () => import("./session.ts"),
  "./sources/gaps": () => import("./sources/gaps.ts"),
  "./sources/offsets": () => import("./sources/offsets.ts"),
  "./sources/trigger": () => import("./sources/trigger.ts"),
  "./status/dashboard": () => import("./status/dashboard.ts"),
  "./status/problems": () => import("./status/problems.ts"),
  "./status/status": () => import("./status/status.ts"),
};
