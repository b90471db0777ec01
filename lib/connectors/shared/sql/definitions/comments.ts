/** Tells a user's comment from the marks of sinks, which a table has if it is itself a copy. */

const mark = /^Conveyor (chose|copied|makes) /;

export function isUserComment(comment: string | null): boolean {
  return !!comment && !mark.test(comment);
}
