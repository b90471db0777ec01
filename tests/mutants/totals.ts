/** Bugs in the writes of `aggregate`. */
import type { Mutant } from "./mutant.ts";

const jobs = "integration/aggregate";

export const totalsMutants: readonly Mutant[] = [{
  name: "totals: a write goes without the ledger",
  job: `${jobs}/kills`,
  edits: [{
    file: "lib/connectors/shared/sql/aggregate/session.ts",
    from: "pages: stored.pages, closed",
    to: "pages: [], closed",
  }],
}, {
  name: "totals: a write goes without PostgreSQL's lock",
  job: `${jobs}/kills`,
  edits: [{
    file: "lib/connectors/postgres/sink/aggregate.ts",
    from: " for update`",
    to: "`",
  }],
}, {
  name: "totals: a write goes without MySQL's lock",
  job: `${jobs}/kills`,
  edits: [{
    file: "lib/connectors/mysql/sink/aggregate.ts",
    from: " for update`",
    to: "`",
  }],
}, {
  name: "totals: a batch that is too large for its turn is never halved",
  job: `${jobs}/pipelines`,
  filter: "narrow link",
  edits: [{
    file: "lib/connectors/shared/sql/aggregate/session.ts",
    from: "hadTurn = true",
    to: "hadTurn = false",
  }],
}, {
  name: "totals: a run hides its skipped records",
  job: `${jobs}/edits`,
  filter: "only a further",
  edits: [{
    file: "lib/cli/commands/once/skipped_records.ts",
    from: "count > 0",
    to: "count < 0",
  }],
}];
