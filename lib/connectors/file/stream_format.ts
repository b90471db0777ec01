/** Says what the labels of a stream of text make of its format. With `format: auto`, its content can override that. */
import { quote } from "../../base/errors.ts";
import { optionText } from "../../base/option_words.ts";
import { binaryNameOf } from "../shared/formats/binary_format.ts";
import { startText } from "../shared/formats/encoding.ts";
import {
  charsetOf,
  DamagedFile,
  formatOfName,
  type InputFormat,
  isEncoding,
} from "../shared/formats/format.ts";
import { type FileSourceOptions, sourceFormat } from "./definition.ts";
import { requireData, type TakesError } from "./download_check.ts";
import { isUrl } from "./stream_path.ts";

/** What a stream says about itself. */
export interface Labels {
  /** The most telling name comes first. */
  readonly names: readonly string[];
  readonly mediaType: string;
}

/** A header of CSV can begin with `<DATE>`, so not every tag counts. */
const webPage = /^<(!doctype html|!--|(html|head|body|script|meta)[\s>])/i;
const oneName = /^"?[\p{L}_][\p{L}\w]*"?\r?\n/u;

/** Throws DamagedFile for a web page or an error, which servers send with the status 200 in place of the data. */
export function streamFormat(
  start: Uint8Array,
  { names, mediaType }: Labels,
  options: FileSourceOptions,
  takesError?: TakesError,
): InputFormat {
  const text = startText(start, options.encoding).trimStart();
  const isPage = webPage.test(text) ||
    mediaType.includes("html") && /^<[^\n]*(<\/|xml)/.test(text);
  if (isPage && options.format !== "text") {
    throw new DamagedFile(
      `it is a web page (HTML), such as a login page, and no data. Use the address of the file itself, or ${
        optionText("source", "format", "text")
      } for the lines of the page`,
    );
  }
  if (isUrl(options.path) && !binaryNameOf(start, "", {})) {
    requireData(text, { names, mediaType }, options, takesError);
  }
  const name = names.find((name) => formatOfName(name) !== "text");
  const path = name ?? names.at(-1)!;
  const format = sourceFormat({ ...options, path }, path);
  // Only the server or the options can tell one column from lines of text.
  const isTable = mediaType.includes("csv") ||
    !!options.types?.size && oneName.test(text);
  return format === "unknown" && isTable ? "csv" : format;
}

/** The charset that a server states. Throws DamagedFile if it is unknown. */
export function statedEncoding({ mediaType }: Labels): string | undefined {
  const label = charsetOf(mediaType);
  // The program `file` says "binary" for a compressed text.
  if (label === undefined || label === "binary") return undefined;
  if (isEncoding(label)) return label;
  throw new DamagedFile(
    `the server states the unknown charset ${quote(label)}; set ${
      optionText("source", "encoding")
    }`,
  );
}
