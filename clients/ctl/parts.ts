/**
 * The modules that `load` can import, each by its path. The list gives them their types, and shows
 * them to `deno compile` and to `main.ts`.
 */
export const parts = {
  "../../lib/cli/command": () => import("../../lib/cli/command.ts"),
  "../../lib/cli/deno_launcher": () => import("../../lib/cli/deno_launcher.ts"),
  "../../lib/cli/sidecar_command": () =>
    import("../../lib/cli/sidecar_command.ts"),
  "../../lib/router/local/local_services": () =>
    import("../../lib/router/local/local_services.ts"),
  "../../lib/router/local/prepare_workers": () =>
    import("../../lib/router/local/prepare_workers.ts"),
  "../admin_client": () => import("../admin_client.ts"),
  "../backup_client": () => import("../backup_client.ts"),
  "../checkpoint_client": () => import("../checkpoint_client.ts"),
  "../cluster_client": () => import("../cluster_client.ts"),
  "../dead_letter_client": () => import("../dead_letter_client.ts"),
  "../history_client": () => import("../history_client.ts"),
  "../registry_client": () => import("../registry_client.ts"),
  "../router_channel": () => import("../router_channel.ts"),
  "../source_client": () => import("../source_client.ts"),
  "../tail_client": () => import("../tail_client.ts"),
  "../verify_client": () => import("../verify_client.ts"),
  "./cases/suite": () => import("./cases/suite.ts"),
  "./cluster/backups": () => import("./cluster/backups.ts"),
  "./cluster/cluster": () => import("./cluster/cluster.ts"),
  "./cluster/tokens": () => import("./cluster/tokens.ts"),
  "./connectors/connectors": () => import("./connectors/connectors.ts"),
  "./copy/copy_command": () => import("./copy/copy_command.ts"),
  "./copy/target_columns": () => import("./copy/target_columns.ts"),
  "./files": () => import("./files.ts"),
  "./init/init": () => import("./init/init.ts"),
  "./letters/letters": () => import("./letters/letters.ts"),
  "./letters/local_commands": () => import("./letters/local_commands.ts"),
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
  "./services/proto": () => import("./services/proto.ts"),
  "./sources/gaps": () => import("./sources/gaps.ts"),
  "./sources/offsets": () => import("./sources/offsets.ts"),
  "./status/status": () => import("./status/status.ts"),
};
