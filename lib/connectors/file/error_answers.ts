/**
 * Decides whether a download that reports a failure is data. For a health check it is, so the target decides.
 *
 *   answer                    columns of the target   added     replacing
 *   {"status":"error"}        status, uptime          data      data
 *   {"error":"No database"}   status, uptime          data      refused
 *   {"error":"Expired"}       id, area                refused   refused
 *   any                       unknown                 data      refused
 */
import { list, optional, text } from "../shared/contract/option.ts";
import { isFailureSign } from "../shared/http/failure_signs.ts";

export const targetColumnsField = optional(
  list(text()),
  "For a URL: the columns that [an error in JSON](#errors-in-json) must fit to be data, or `*` for any. `copy` sets them.",
);

/** In `target_columns`, it stands for a target without rows. */
const anyColumns = "*";

const ofError =
  /^(errors?|fault|(error|status)?_?(code|message|description)|msg|status|success|ok|details?|reason|title|type|instance|path|timestamp|(request|trace)_?id|documentation_url)$/i;

/** The fields of one object that reports a failure, and has no other value. Undefined for any other text. */
export function errorFields(json: string): readonly string[] | undefined {
  try {
    const answer = JSON.parse(json);
    const envelope = answer.jsonrpc ? ["jsonrpc", "id"] : [];
    const all = Object.entries(answer).filter(([name, value]) =>
      !envelope.includes(name) &&
      !/^(null|""|\[\]|\{\})$/.test(JSON.stringify(value))
    );
    const isError = all.every(([name]) => ofError.test(name)) &&
      all.some((member) => isFailureSign(...member));
    return isError ? all.map(([name]) => name) : undefined;
  } catch {
    return undefined;
  }
}

export function fitsTarget(
  fields: readonly string[],
  columns: readonly string[] | undefined,
  replacesRows: boolean,
): boolean {
  if (!columns) return !replacesRows;
  if (columns.includes(anyColumns)) return true;
  const isOfError = (name: string) => ofError.test(name);
  const isColumn = (name: string) => columns.includes(name);
  if (!replacesRows) return columns.some(isOfError);
  return fields.every(isColumn) ||
    fields.some(isColumn) && columns.every(isOfError);
}
