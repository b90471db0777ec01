/** Bugs that usual inputs hide: the smallest size, memory that is kept, two limits at once, a rare promise, an order. */
import type { Mutant } from "./mutant.ts";

export const cornerMutants: readonly Mutant[] = [{
  name: "corner: a log of one entry skips the check of its last block",
  job: "lib/metadata/store/recovery_log",
  edits: [{
    file: "lib/metadata/store/recovery_log.ts",
    from: "end >= firstIndex",
    to: "end > firstIndex",
  }],
}, {
  name: "corner: an empty log is refused",
  job: "lib/metadata/store/recovery_log",
  edits: [{
    file: "lib/metadata/store/recovery_log.ts",
    from: "lastIndex < firstIndex - 1",
    to: "lastIndex < firstIndex",
  }],
}, {
  name: "corner: a sidecar keeps a replay that has ended",
  job: "lib/sidecar/cluster_letters",
  edits: [{
    file: "lib/sidecar/cluster_letters.ts",
    from: "this.#collected.delete(id);",
    to: "",
  }],
}, {
  name: "corner: a released body keeps its room",
  job: "lib/connector/http/request_bodies",
  filter: "both limits",
  edits: [{
    file: "lib/connector/http/request_bodies.ts",
    from: "this.backlog.add(-body.length);",
    to: "",
  }],
}, {
  name: "corner: a body above both limits gets 429",
  job: "lib/connector/http/request_bodies",
  filter: "both limits",
  edits: [{
    file: "lib/connector/http/request_bodies.ts",
    from: "!isSmall && length",
    to: "!isSmall || length",
  }],
}, {
  name: "corner: the default gen_random_uuid() is not copied",
  job: "lib/builtin/postgres/default_sql",
  edits: [{
    file: "lib/builtin/postgres/default_sql.ts",
    from: 'sql === "gen_random_uuid()"',
    to: "false",
  }],
}, {
  name: "corner: a default of midnight becomes the current time",
  job: "lib/builtin/postgres/default_sql",
  edits: [{
    file: "lib/builtin/postgres/default_sql.ts",
    from: '"CURRENT_DATE" && isDate',
    to: '"CURRENT_DATE"',
  }],
}, {
  name: "corner: disabled pipelines come before idle ones",
  job: "lib/router/dashboard/pipeline_views",
  filter: "critical pipelines first",
  edits: [{
    file: "lib/router/dashboard/pipeline_views.ts",
    from: '"idle", "disabled"]',
    to: '"disabled", "idle"]',
  }],
}, {
  name: "a lookup in MySQL misses a time with an offset",
  job: "contract/connectors/mysql",
  args: ["lookup spellings"],
  edits: [{
    file: "lib/builtin/mysql/lookup.ts",
    from: "inUtc(text)",
    to: "text",
  }],
}];
