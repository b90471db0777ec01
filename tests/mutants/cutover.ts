/** Bugs that let a switch end with rows that the source does not have. */
import type { Mutant } from "./mutant.ts";

export const cutoverMutants: readonly Mutant[] = [{
  name: "cutover misses a write straight into a partition of the target",
  job: "connectors/cutover/proof",
  filter: "a proof",
  edits: [{
    file: "lib/cutover/postgres/write_guard.ts",
    from: " union select relid from pg_partition_tree(t.oid)",
    to: "",
  }],
}, {
  name: "cutover fills a materialized view in another time zone",
  job: "connectors/cutover/settings",
  filter: "settings",
  edits: [{
    file: "lib/builtin/postgres/mirror/application_settings.ts",
    from: 'if (use === "views") return all;',
    to: 'if (use === "views") return { ...all, TimeZone: "UTC" };',
  }],
}, {
  name: "a migration computes a generated column in another time zone",
  job: "connectors/cutover/settings",
  filter: "settings",
  edits: [{
    file: "lib/builtin/postgres/mirror/application_settings.ts",
    from: '...use === "casts" && styles,',
    to: '...use === "casts" && { ...styles, TimeZone: "UTC" },',
  }],
}];
