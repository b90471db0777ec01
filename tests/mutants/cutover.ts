/** Bugs that let a switch end with rows that the source does not have. */
import type { Mutant } from "./mutant.ts";

export const cutoverMutants: readonly Mutant[] = [{
  name: "cutover misses a write straight into a partition of the target",
  job: "integration/cutover/proof",
  filter: "a proof",
  edits: [{
    file: "lib/connectors/postgres/cutover/write_guard.ts",
    from: " union select relid from pg_partition_tree(t.oid)",
    to: "",
  }],
}, {
  name: "cutover hides a column that the mirror has added",
  job: "integration/cutover/lacks",
  edits: [{
    file: "lib/connectors/postgres/mirror/table_state.ts",
    from: "if (!state.isAdopted) return state;",
    to: "if (name) return state;",
  }],
}, {
  name: "cutover leaves an extension behind that a function calls",
  job: "integration/cutover/lacks",
  edits: [{
    file: "lib/connectors/postgres/cutover/selection.ts",
    from: "this.#requireExtensions(objects.filter(({ key }) => moves(key)));",
    to: "",
  }],
}, {
  name: "cutover fills a materialized view in another time zone",
  job: "integration/cutover/settings",
  filter: "settings",
  edits: [{
    file: "lib/connectors/postgres/mirror/application_settings.ts",
    from: 'if (use === "views") return all;',
    to: 'if (use === "views") return { ...all, TimeZone: "UTC" };',
  }],
}, {
  name: "a migration computes a generated column in another time zone",
  job: "integration/cutover/settings",
  filter: "settings",
  edits: [{
    file: "lib/connectors/postgres/mirror/application_settings.ts",
    from: '...use === "casts" && styles,',
    to: '...use === "casts" && { ...styles, TimeZone: "UTC" },',
  }],
}];
