/** Reads the XML of a workbook as it arrives, in bounded memory. Names come without their prefix. */
import { Parser } from "saxen";
import { quote } from "../../../../base/errors.ts";
import { decoderFor } from "../../../../base/typed_text.ts";
import { DamagedFile } from "../format.ts";
import { lineBytesMax, readChunkBytes, valueDepthMax } from "../limits.ts";

/** The values are as the XML has them. `decoded` makes text of them. */
export type Attributes = Readonly<Record<string, string | undefined>>;

export interface XmlHandler {
  open(name: string, attributes: () => Attributes): void;
  /** `text` is what the element has after its last child, as the XML has it. */
  close?(name: string, text: string): void;
}

/** The library has no types. */
interface SaxParser {
  on(
    event: "openTag",
    take: (name: string, attributes: () => Attributes | false) => void,
  ): void;
  on(event: "closeTag" | "text" | "cdata", take: (text: string) => void): void;
  on(event: "error", take: (error: Error) => void): void;
  write(xml: string): void;
  end(): void;
}

/** Yields after each piece of the XML. Throws DamagedFile. */
export async function* readXml(
  part: string,
  chunks: AsyncIterable<Uint8Array>,
  handler: XmlHandler,
): AsyncGenerator<void> {
  const fail = (fault: string): never => {
    throw new DamagedFile(`the workbook is damaged: ${quote(part)} ${fault}`);
  };
  let text = "", depth = 0, bytesWithoutTag = 0;
  const parser: SaxParser = new Parser();
  parser.on("openTag", (name, attributes) => {
    if (++depth > valueDepthMax) fail(`has more than ${valueDepthMax} levels`);
    text = "";
    bytesWithoutTag = 0;
    handler.open(withoutPrefix(name), () => attributes() || {});
  });
  parser.on("closeTag", (name) => {
    depth--;
    handler.close?.(withoutPrefix(name), text);
    text = "";
  });
  parser.on("text", (more) => text += more);
  parser.on("cdata", (more) => text += more.replaceAll("&", "&amp;"));
  parser.on("error", ({ message }) => fail(`is not XML: ${message}`));
  let decoder: TextDecoder | undefined;
  for await (const chunk of chunks) {
    decoder ??= decoderFor(chunk);
    for (let at = 0; at < chunk.length; at += readChunkBytes) {
      const bytes = chunk.subarray(at, at + readChunkBytes);
      if ((bytesWithoutTag += bytes.length) > lineBytesMax) {
        fail(`has a text of more than ${lineBytesMax} bytes`);
      }
      parser.write(textOf(bytes, decoder) ?? fail("breaks its encoding"));
      yield;
    }
  }
  parser.end();
}

function textOf(bytes: Uint8Array, decoder: TextDecoder): string | undefined {
  try {
    return decoder.decode(bytes, { stream: true });
  } catch {
    return undefined;
  }
}

function withoutPrefix(name: string): string {
  return name.length < 3 ? name : name.slice(name.indexOf(":") + 1);
}

const entities: Attributes = {
  amp: "&",
  lt: "<",
  gt: ">",
  quot: '"',
  apos: "'",
};

/** Undoes the escapes of XML, and then those of Excel, such as `_x000D_`. */
export function decoded(xml: string): string {
  if (!/[&\r]|_x/.test(xml)) return xml;
  return xml.replace(/\r\n?/g, "\n")
    .replace(/&(?:#(x[\da-fA-F]+|\d+)|([a-z]{2,4}));/g, (all, digits, name) => {
      const code = Number(`0${digits}`);
      if (code <= 0x10ffff) return String.fromCodePoint(code);
      return entities[name] ?? all;
    })
    .replace(
      /_x([\da-fA-F]{4})_/g,
      (_, digits) => String.fromCharCode(parseInt(digits, 16)),
    ).toWellFormed();
}

/** Joins the runs of a rich text. The phonetic hints of Japanese are no part of it. */
export class RichText {
  #text = "";
  #isPhonetic = false;

  open(name: string): void {
    if (name === "rPh") this.#isPhonetic = true;
  }

  close(name: string, xml: string): void {
    if (name === "rPh") this.#isPhonetic = false;
    if (name !== "t" || this.#isPhonetic) return;
    this.#text += decoded(xml);
    if (this.#text.length <= lineBytesMax) return;
    throw new DamagedFile(`a cell has more than ${lineBytesMax} characters`);
  }

  take(): string {
    const text = this.#text;
    this.#text = "";
    return text;
  }
}
