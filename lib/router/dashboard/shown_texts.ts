// Pure
/** Hides the names of other teams in the texts of an answer. An error of a team's own pipeline can name them. */
import { withoutForeignNames } from "../../net/access/hidden_names.ts";
import type { Reach } from "../../net/access/reach.ts";

/** These fields hold a user's data, which must stay as it is. Any other text counts as a sentence of the router. */
const usersField = /^(condition|description|fields|payload)$/;
const processField = /^places?$/;

/** A copy of a text or of a value for JSON. Without a reach, it is `answer` itself. */
export function shownTexts<Answer>(
  answer: Answer,
  reach: Reach | undefined,
): Answer {
  return reach === undefined ? answer : shown(answer, "", reach) as Answer;
}

function shown(value: unknown, field: string, reach: Reach): unknown {
  if (typeof value === "string") {
    // A sidecar that has left is no known name, so `withoutForeignNames` would keep it.
    return processField.test(field) && !reach.hasProcess(value)
      ? "sidecar (hidden)"
      : withoutForeignNames(value, reach);
  }
  if (value === null || typeof value !== "object") return value;
  if (Array.isArray(value)) return value.map((it) => shown(it, field, reach));
  return Object.fromEntries(
    Object.entries(value).map(([name, each]) => [
      name,
      usersField.test(name) ? each : shown(each, name, reach),
    ]),
  );
}
