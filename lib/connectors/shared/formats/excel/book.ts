/** Reads what the sheets of a workbook share: their list, the texts, and the formats of numbers. */
import { posix } from "node:path";
import { DamagedFile } from "../format.ts";
import {
  workbookFormatsMax,
  workbookSharedBytesMax,
  workbookSheetsMax,
} from "../limits.ts";
import type { Archive, Member } from "../zip/archive.ts";
import { type NumberKind, numberKind } from "./cell_values.ts";
import { decoded, readXml, RichText, type XmlHandler } from "./xml.ts";

/** Characters of a format of numbers that are read. Excel allows no more. */
const numberFormatCharsMax = 255;

export interface Sheet {
  readonly name: string;
  readonly member: Member;
  readonly isHidden: boolean;
}

export interface Book {
  /** Without the sheets that are only a chart. */
  readonly sheets: readonly Sheet[];
  /** Each shared text as JSON. */
  readonly texts: readonly string[];
  /** For each style of a cell. */
  readonly kinds: readonly NumberKind[];
  readonly is1904: boolean;
  /** True if a library has written the workbook that stores 0 for each formula. */
  readonly isUncalculated: boolean;
}

interface Relation {
  readonly id: string;
  /** The last word of the type, which is the same in strict workbooks. */
  readonly type: string;
  readonly path: string;
}

/** Throws DamagedFile. */
export async function readBook(archive: Archive): Promise<Book> {
  const parts = new Parts(archive);
  const main = (await parts.relationsOf("")).find(({ type }) =>
    type === "officeDocument"
  );
  if (!main || !/workbook[^/]*\.xml$/i.test(main.path)) {
    throw new DamagedFile(
      "it is a document that is no .xlsx workbook, such as .ods, .xlsb or .docx; " +
        "save a spreadsheet as .xlsx, or leave the file out of the input",
    );
  }
  const relations = await parts.relationsOf(main.path);
  const pathOf = (type: string) =>
    relations.find((each) => each.type === type)?.path;
  return {
    ...await sheetsOf(parts, main.path, relations),
    kinds: await kindsOf(parts, pathOf("styles")),
    texts: await textsOf(parts, pathOf("sharedStrings")),
  };
}

async function sheetsOf(
  parts: Parts,
  path: string,
  relations: readonly Relation[],
): Promise<Omit<Book, "kinds" | "texts">> {
  const byId = new Map(relations.map((each) => [each.id, each]));
  const sheets: Sheet[] = [];
  let is1904 = false, isUncalculated = false;
  await parts.read(path, {
    open(name, attributes) {
      const given = attributes();
      if (name === "workbookPr") is1904 ||= isTrue(given.date1904);
      if (name === "calcPr") {
        isUncalculated = isTrue(given.fullCalcOnLoad) &&
          given.calcId === "124519";
      }
      if (name !== "sheet") return;
      const id = Object.entries(given).find(([key]) => key.endsWith(":id"));
      const relation = byId.get(id?.[1] ?? "");
      if (relation?.type !== "worksheet") return;
      const member = parts.member(relation.path);
      if (!member) {
        throw new DamagedFile(`the workbook is damaged: a sheet is missing`);
      }
      const isHidden = (given.state ?? "visible") !== "visible";
      sheets.push({ name: parts.kept(given.name ?? ""), member, isHidden });
      if (sheets.length <= workbookSheetsMax) return;
      throw new DamagedFile(`it has more than ${workbookSheetsMax} sheets`);
    },
  });
  return { sheets, is1904, isUncalculated };
}

async function kindsOf(
  parts: Parts,
  path: string | undefined,
): Promise<NumberKind[]> {
  const custom = new Map<number, NumberKind>(), kinds: NumberKind[] = [];
  // Conditional formats and named styles have elements of the same names.
  let list = "", formats = 0;
  await parts.read(path, {
    open(name, attributes) {
      if (name === "numFmts" || name === "cellXfs") list = name;
      if (list === "" || name !== "numFmt" && name !== "xf") return;
      const { numFmtId, formatCode = "" } = attributes();
      const id = Number(numFmtId ?? 0), code = parts.kept(formatCode);
      if (name === "xf") {
        kinds.push(custom.get(id) ?? numberKind(id, undefined));
      } else if (++formats <= workbookFormatsMax) {
        custom.set(id, numberKind(id, code.slice(0, numberFormatCharsMax)));
      } else {
        throw new DamagedFile(
          `it has more than ${workbookFormatsMax} formats of numbers`,
        );
      }
    },
    close(name) {
      if (name === list) list = "";
    },
  });
  return kinds;
}

async function textsOf(
  parts: Parts,
  path: string | undefined,
): Promise<string[]> {
  const texts: string[] = [], text = new RichText();
  await parts.read(path, {
    open: (name) => text.open(name),
    close(name, xml) {
      if (name !== "si") return text.close(name, xml);
      texts.push(parts.counted(JSON.stringify(text.take())));
    },
  });
  return texts;
}

function isTrue(value: string | undefined): boolean {
  return value === "1" || value === "true";
}

/** The members of a workbook by their paths. It counts the memory for what is kept of them. */
class Parts {
  readonly #archive: Archive;
  readonly #members: ReadonlyMap<string, Member>;
  #keptBytes = 0;

  constructor(archive: Archive) {
    this.#archive = archive;
    this.#members = new Map(
      archive.members.map((each) => [each.name.toLowerCase(), each]),
    );
  }

  member(path: string): Member | undefined {
    return this.#members.get(path.toLowerCase());
  }

  /** A part that is missing counts as empty. */
  async read(path: string | undefined, handler: XmlHandler): Promise<void> {
    const member = path && this.member(path);
    if (!member) return;
    const steps = readXml(path, this.#archive.chunks(member), handler);
    while (!(await steps.next()).done);
  }

  async relationsOf(path: string): Promise<Relation[]> {
    const { dir, base } = posix.parse(path), relations: Relation[] = [];
    await this.read(posix.join(dir, "_rels", `${base}.rels`), {
      open: (name, attributes) => {
        if (name !== "Relationship") return;
        const { Id = "", Type = "", Target = "" } = attributes();
        const target = this.kept(Target).replaceAll("\\", "/");
        relations.push({
          id: this.kept(Id),
          type: posix.basename(this.kept(Type)),
          path: posix.resolve("/", dir, target).slice(1),
        });
      },
    });
    return relations;
  }

  kept(attribute: string): string {
    return this.counted(decoded(attribute));
  }

  counted(text: string): string {
    this.#keptBytes += 32 + text.length * (/[^\0-\xff]/.test(text) ? 2 : 1);
    if (this.#keptBytes <= workbookSharedBytesMax) return text;
    throw new DamagedFile(
      `its texts and styles need more than ${workbookSharedBytesMax} bytes of memory; save the sheet as CSV`,
    );
  }
}
