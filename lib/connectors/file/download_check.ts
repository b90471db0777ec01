/**
 * Servers send errors with the status 200. So the content of a download must fit its name, or else its type.
 *
 *   name     Content-Type               content                    result
 *   a.csv    application/json           {"error": {"code": 498}}   refused
 *   a.csv    application/vnd.ms-excel   id,area                    read, because the name and the content agree
 *   a.xlsx   text/plain                 Access denied              refused
 *   export   text/csv                   <?xml …><Error>            refused
 *   export   application/octet-stream   [{"id": 1}]                read, because nothing was promised
 */
import { optionText } from "../../base/option_words.ts";
import { DamagedFile, formatOfName } from "../shared/formats/format.ts";
import { ofJson } from "../shared/formats/format_probe.ts";
import type { FileSourceOptions } from "./definition.ts";
import { errorFields } from "./error_answers.ts";
import type { Labels } from "./stream_format.ts";

const ofXml = /^<(\?xml|br ?\/?>|([\w:]+)[\s>][^]*<\/\2>)/;
const ofLfs = /^version https:\/\/git-lfs\S+\r?\noid sha256:/;
const binaryName = /\.(parquet|avro|xls[xm]|zip)$/i;

/** True if an answer that reports a failure with these fields is data. */
export type TakesError = (fields: readonly string[]) => boolean;

/** `text` is the start of a download that is not binary. Throws DamagedFile. */
export function requireData(
  text: string,
  labels: Labels,
  { format, records_at, skip_lines }: FileSourceOptions,
  takesError?: TakesError,
): void {
  if (format === "text") return;
  if (ofLfs.test(text)) {
    throw new DamagedFile(
      "it is a pointer of Git LFS, and not the file. Use the address from which the host serves the file itself",
    );
  }
  const isAuto = format === "auto";
  const promised = isAuto ? promisedFormat(labels) : format!;
  const found = ofJson.test(text) ? "json" : ofXml.test(text) ? "xml" : "text";
  const refusal = (what: string, given = found === "json" ? found : "csv") =>
    new DamagedFile(
      `${what}. It begins with: ${
        text.slice(0, 200).replace(/[\s\p{Cc}]+/gu, " ").trimEnd()
      }. If that is the data, set ${optionText("source", "format", given)}`,
    );
  // A log of errors can have one line.
  const mayBeLog = promised === "jsonl" && !/[/+]json\b/.test(labels.mediaType);
  const mayBeRow = /^(jsonl?|text)$/.test(promised) && !records_at;
  const fields = isAuto && !mayBeLog && errorFields(text);
  if (fields && !(mayBeRow && takesError?.(fields))) {
    throw refusal("the server has sent an error with the status 200");
  }
  // A short text that begins with words, and that the server does not call a table either.
  const isProse = isAuto && /html|json/.test(labels.mediaType) &&
    /^\w+ [^,;|\t\n]+(\n[^]{0,500})?$/.test(text) &&
    !/[,;|\t].*\n.*[,;|\t]/.test(text);
  const isWrong = /^[ct]sv$/.test(promised)
    ? (found !== "text" || isProse) && !records_at
    : promised === "json"
    ? isAuto && !skip_lines && !/^([[{"\d-]|\p{Cc}|$)/u.test(text)
    : isAuto && binaryName.test(`.${promised}`);
  if (!isWrong) return;
  const actual = found === "text" ? "other text" : found.toUpperCase();
  throw refusal(
    `it should be ${promised.toUpperCase()}, but is ${actual}`,
    found === "xml" ? "text" : undefined,
  );
}

/** With `text`, the labels promise nothing. Many servers call every answer JSON. */
function promisedFormat({ names, mediaType }: Labels): string {
  // A redirect can lead to `error.json`, so the user's own name comes before that of its target.
  const [attached, last, first] = names;
  return [attached!, first!, last!]
    .map((name) => binaryName.exec(name)?.[1] ?? formatOfName(name))
    .find((format) => format !== "text") ??
    (mediaType.includes("csv") ? "csv" : "text");
}
