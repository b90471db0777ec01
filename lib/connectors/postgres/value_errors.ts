// Pure: no I/O, no clock, no randomness.
/**
 * Reads from an error of PostgreSQL whether the values of a row or a key have caused it.
 *
 *   23505, a duplicate key                      yes
 *   RAISE with P0001, or with its own U0001     yes
 *   RAISE with 55000 or 42501                   no: PostgreSQL's codes keep their meaning
 *   2200H, a sequence has no numbers left       no, although class 22 is about data
 */
import type postgres from "postgres";

/** A CASE without a branch, several rows, data, constraints, views, sizes, and the errors of PL/pgSQL. */
const valueClasses = /^(2[0-3]|44|54|P0)/;
/** All classes in the appendix "PostgreSQL Error Codes". */
const serverClasses =
  /^(0[0-389ABFLPZ]|10|2[0-8BDF]|3[489BDF]|4[024]|5[34578]|72|F0|HV|P0|XX)/;
const exhaustedSequence = "2200H";
const syntaxError = "42601";
/** These files report with 54000 that transaction ids have run out, or that a table is full. */
const capacityFiles = /^(varsup|multixact|md|bufmgr|localbuf)\.c$/;
/** These files parse the values of text search, and no SQL. */
const textSearchFiles = /^ts(query|vector_parser)\.c$/;

export function isOfValues(error: postgres.PostgresError): boolean {
  const { code, file, routine } = error;
  if (code === exhaustedSequence || capacityFiles.test(file)) return false;
  return valueClasses.test(code) ||
    // Extensions have classes of their own too, so only a RAISE counts.
    isRaised(error) && !serverClasses.test(code) ||
    // Row security has the same SQLSTATE as a missing grant.
    routine === "ExecWithCheckOptions" ||
    code === syntaxError && textSearchFiles.test(file);
}

/** For an error of values: true if the type of a column or its NOT NULL is the reason. */
export function isOfColumn(error: postgres.PostgresError): boolean {
  return /^(22|23502)/.test(error.code) && !isRaised(error);
}

/** True for a RAISE of PL/pgSQL. */
export function isRaised({ routine }: postgres.PostgresError): boolean {
  return routine === "exec_stmt_raise";
}
