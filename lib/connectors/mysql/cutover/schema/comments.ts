/** Gives a table and its columns the source's comments. A comment that a user has written at the target stays. */
import { digest } from "../../../shared/contract/digest.ts";
import { zeroSign } from "../../changed_values.ts";
import { ruleId } from "../../../postgres/mirror/cutover_rules.ts";
import { literal } from "../../../postgres/mirror/sql_names.ts";
import type { Step } from "../../../postgres/cutover/schema/types.ts";
import { removal } from "../../../postgres/cutover/steps.ts";
import type { TablePair } from "./types.ts";

/** `created` has the ids of the parts that a cutover has made. */
export function commentSteps(
  { source, target, columns, label }: TablePair,
  created: ReadonlySet<string>,
): Step[] {
  const places = [
    { on: `TABLE ${target.sql}`, number: 0, from: source, to: target },
    ...columns.values().map(({ source: from, target: to }) => (
      { on: `COLUMN ${target.sql}.${to.sql}`, number: to.number, from, to }
    )),
  ];
  const due = places.flatMap(({ on, number, from, to: { comment } }) => {
    const idOf = (text: string) =>
      ruleId("comment", target.id, `${number} ${digest([text])}`);
    const text = from.comment.replaceAll("\0", zeroSign);
    if (text === (comment ?? "") || comment && !created.has(idOf(comment))) {
      return [];
    }
    return { id: idOf(text), sql: `COMMENT ON ${on} IS ${literal(text)}` };
  });
  return due.length === 0 || !target.isRecent ? [] : [{
    ...removal(`comments of ${label}`, due.map(({ sql }) => sql)),
    state: "missing",
    creates: due.map(({ id }) => id),
  }];
}
