/**
 * Says to which suite each test file belongs. A file that needs a server of `.ci/servers` is in
 * `connectors`, a file of `slowFiles` is in `long`, and all others are in `quick`. A file of
 * `extraFiles` is in none of these.
 */
import { neededServers } from "./needed_servers.ts";

export type Suite = "quick" | "long" | "connectors" | "extra";

/** The files without a server that are too slow for the quick suite. Each run prints its slowest files. */
export const slowFiles: readonly string[] = [
  "connectors/file/many_files",
  "connectors/formats/cell_types",
  "connectors/formats/lake_rules",
  "connectors/formats/unreadable_input",
  "connectors/hosting/faults",
  "connectors/hosting/hosting",
  "connectors/hosting/large_records",
  "connectors/pipelines/dedupe",
  "connectors/query/sqlite",
  "connectors/releases/released_cluster",
  "connectors/replace/once",
  "contract/connectors/file",
  "integration/certificates",
  "integration/cluster_removal",
  "integration/compile",
  "integration/control_kills",
  "integration/conveyor",
  "integration/ctl_cluster",
  "integration/ctl_process",
  "integration/dashboard",
  "integration/dead_letters",
  "integration/demo",
  "integration/deploy_folder",
  "integration/ended_sources",
  "integration/every_method",
  "integration/flow_kills",
  "integration/function_pipeline",
  "integration/function_sandbox",
  "integration/grow",
  "integration/killed_server",
  "integration/late_writes",
  "integration/library",
  "integration/manual",
  "integration/met_stray",
  "integration/mutated_calls",
  "integration/npm_package",
  "integration/once",
  "integration/once_advice",
  "integration/once_exits",
  "integration/peek",
  "integration/pending_sink",
  "integration/placement",
  "integration/proxies",
  "integration/pull",
  "integration/pull_cluster",
  "integration/pull_kills",
  "integration/raft_process",
  "integration/readme",
  "integration/references",
  "integration/replay_from_source",
  "integration/router_backup",
  "integration/router_cluster",
  "integration/server_process",
  "integration/server_signals",
  "integration/sidecar_kills",
  "integration/sidecar_moves",
  "integration/sidecar_process",
  "integration/silent_connections",
  "integration/single_fields",
  "integration/stalled_reader",
  "integration/tls_cluster",
  "integration/token_cluster",
  "integration/trace",
  "integration/whole_records",
  "lib/metadata/consensus/grpc_transport_process",
  "lib/metadata/store/kv_process",
  "lib/net/runtime/http2_session_guard",
  "lib/records/dead_letters/letters_process",
  "releases/programs",
  "releases/third_data",
].map((name) => `tests/${name}_test.ts`);

/** The files that the gate has no time for. `.ci/run long` runs them. */
export const extraFiles: readonly string[] = [
  "connectors/loads/tools",
  "connectors/mirror/clickhouse_mirror",
  "connectors/mirror/failover",
  "connectors/mirror/opensearch_mirror",
  "connectors/mirror/sqlite_mirror",
  "connectors/mirror/verify",
  "connectors/mysql/targets",
  "connectors/mysql/traps",
  "contract/new_connectors",
  "integration/cluster_letters",
].map((name) => `tests/${name}_test.ts`);

export function suiteOf(file: string): Suite {
  if (extraFiles.includes(file)) return "extra";
  if (neededServers(file).length > 0) return "connectors";
  return slowFiles.includes(file) ? "long" : "quick";
}

/** The test files in a folder, including its subfolders. */
export function testsIn(folder: string): string[] {
  return Array.from(Deno.readDirSync(folder)).flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    if (entry.isDirectory) return testsIn(path);
    return path.endsWith("_test.ts") ? [path] : [];
  }).sort();
}

/** The tests of one connector: its unit tests, its own folder, and its runs of the acceptance suite. */
export function testsOfConnector(name: string): string[] {
  return testsIn("tests").filter((file) =>
    file.startsWith(`tests/lib/connector/builtin/${name}/`) ||
    file.startsWith(`tests/connectors/${name}/`) ||
    file.startsWith("tests/contract/") && file.endsWith(`/${name}_test.ts`)
  );
}
