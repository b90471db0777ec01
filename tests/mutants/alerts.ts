/** Bugs that hide refused requests, or that let a stranger raise an alert. */
import type { Mutant } from "./mutant.ts";

export const alertMutants: readonly Mutant[] = [{
  name: "refused requests of a scanner open a problem",
  job: "lib/router/hosting/stages/refusal_streak",
  edits: [{
    file: "lib/router/hosting/stages/refusal_streak.ts",
    from: "lasts || isFamiliar &&",
    to: "lasts ||",
  }],
}, {
  name: "refused tokens of an unknown program open a problem",
  job: "lib/router/hosting/stages/refusal_streak",
  edits: [{
    file: "lib/router/hosting/stages/refusal_streak.ts",
    from: "!isNew(missed.program, note)",
    to: "true",
  }],
}, {
  name: "refused requests just after an accepted one are forgotten",
  job: "lib/router/hosting/stages/refusal_streak",
  edits: [{
    file: "lib/connectors/shared/http/request_tally.ts",
    from: "if (!report.hasAccepted)",
    to: "if (report)",
  }],
}];
