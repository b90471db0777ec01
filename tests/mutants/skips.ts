/** Bugs that skip a wanted record or value in silence. The gate's short strict and advice runs must find each alone. */
import type { Mutant } from "./mutant.ts";

const job = "year/strict/known_losses";
const retries = "lib/core/flow/admission/retries.ts";

export const skipMutants: readonly Mutant[] = [{
  name: "silent skip: one part's receipt counts for all parts",
  job,
  args: ["a sink has one part of a record"],
  edits: [{
    file: "lib/core/flow/dues/passage_now.ts",
    from: "noteOf(giver, Note.Some)",
    to: "noteOf(giver, Note.All)",
  }],
}, {
  name: "silent skip: a retry is known without its payload",
  job,
  args: ["a producer sends its keys again"],
  edits: [{
    file: retries,
    from: "payload: view.payload(place),",
    to: "payload: undefined,",
  }, {
    file: retries,
    from: "sameBytes(batch.view.payload(at), payload) &&",
    to: "",
  }],
}, {
  name: "silent skip: the trail of a read outlasts a reset",
  job,
  args: ["a reset follows a clean stop"],
  edits: [{
    file: "lib/router/hosting/stages/start_cursors.ts",
    from: "`${pipeline?.createdAtMs} ${epoch}`",
    to: "`${pipeline?.createdAtMs}`",
  }],
}, {
  name: "silent skip: an upsert ignores NULL",
  job: "integration/advice/short",
  edits: [{
    file: "lib/connectors/shared/sql/clauses.ts",
    from: "`${name} = excluded.${name}`",
    to: "`${name} = coalesce(excluded.${name}, target.${name})`",
  }],
}];
