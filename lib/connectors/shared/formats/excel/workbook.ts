/**
 * Reads the sheets of an Excel workbook as they unpack, so only the shared texts stay in memory. A
 * position is the sheet's number times `sheetRowsMax`, plus the number of the row.
 */
import { quote } from "../../../../base/errors.ts";
import { advised, ofSource } from "../../../../base/problem.ts";
import { optionText } from "../../../../base/option_words.ts";
import { textPattern } from "../../../../core/topology/text_pattern.ts";
import type { BinaryReading } from "../binary_format.ts";
import { DamagedFile } from "../format.ts";
import { sheetRowsMax, sheetTextCharsMax } from "../limits.ts";
import type { Part, PartOutput } from "../row.ts";
import { RowList } from "../row_list.ts";
import { Archive } from "../zip/archive.ts";
import { type Book, readBook, type Sheet } from "./book.ts";
import { Merges } from "./merges.ts";
import { SheetRows } from "./sheet_rows.ts";
import { SheetTable } from "./sheet_table.ts";
import { readXml } from "./xml.ts";

/** `part` is the place of the workbook in its file. Throws DamagedFile. */
export async function* readWorkbook(
  archive: Archive,
  out: PartOutput,
  skipped: number,
  { options }: BinaryReading,
  { packedBytes, ...part }: Part & { readonly packedBytes: number },
): AsyncGenerator<void> {
  Archive.requireUsualSize(archive.members, packedBytes);
  const book = await readBook(archive);
  const chosen = options.sheet === undefined
    ? await onlySheet(archive, book, out)
    : matchingSheets(book, options.sheet);
  for (const sheet of chosen) {
    const offset = book.sheets.indexOf(sheet) * sheetRowsMax;
    if (skipped >= offset + sheetRowsMax) continue;
    await requireUsualTexts(archive, book, sheet);
    out.enter({ ...part, offset: part.offset + offset, sheet: sheet.name });
    const steps = async function* (to: PartOutput, from: number) {
      const merges = new Merges(), rows = new SheetRows(book);
      const table = new SheetTable(to, options, merges, from);
      const chunks = archive.chunks(sheet.member, (it) => merges.find(it));
      for await (const _ of readXml(sheet.member.name, chunks, rows)) {
        yield* table.add(rows.rows.splice(0));
        yield;
      }
      yield* table.finish();
    };
    if (out.sample) await sampleSheet(steps, out.sample);
    yield* steps(out, Math.max(0, skipped - offset));
  }
}

/** Reads the first rows a second time, as `FirstRows` does for CSV. */
async function sampleSheet(
  steps: (to: PartOutput, from: number) => AsyncGenerator<unknown>,
  sample: (payload: Uint8Array) => void,
): Promise<void> {
  const first = new RowList();
  try {
    for await (const _ of steps(first, 0)) if (first.isFull) break;
  } catch (error) {
    // The rows before the damage still arrive.
    if (!(error instanceof DamagedFile)) throw error;
  }
  for (const { payload, fault } of first.take()) if (!fault) sample(payload);
}

/** Hidden sheets count only if no visible one has data. Throws DamagedFile if several sheets have data. */
async function onlySheet(
  archive: Archive,
  book: Book,
  out: PartOutput,
): Promise<readonly Sheet[]> {
  if (book.sheets.length < 2) return book.sheets;
  const filled = await filledSheets(archive, book);
  if (filled.length < 2) return filled;
  const visible = filled.filter(({ isHidden }) => !isHidden);
  if (visible.length === 1) {
    const sheets = namesOf(filled.filter(({ isHidden }) => isHidden));
    out.keepFile();
    out.warn(
      "Hidden sheets are left out",
      { sheets },
      {
        kind: "left_out",
        advice: [ofSource("To choose a sheet, set", "sheet")],
      },
    );
    return visible;
  }
  const choices = visible.length > 0 ? visible : filled;
  throw new DamagedFile(
    advised(`it has several sheets with data: ${namesOf(choices)}`, [
      ofSource("Name one, as in", "sheet", choices[0]!.name),
      ofSource("For one table of all, set", "sheet", "*"),
      ofSource("For a table of each, set", "tables", ["*"]),
    ]),
  );
}

/** The sheets with data. Throws DamagedFile. */
export async function sheetNames(
  archive: Archive,
  packedBytes: number,
): Promise<string[]> {
  Archive.requireUsualSize(archive.members, packedBytes);
  const sheets = await filledSheets(archive, await readBook(archive));
  return sheets.map(({ name }) => name);
}

async function filledSheets(archive: Archive, book: Book): Promise<Sheet[]> {
  const filled: Sheet[] = [];
  for (const sheet of book.sheets) {
    if (await hasData(archive, book, sheet)) filled.push(sheet);
  }
  return filled;
}

async function hasData(
  archive: Archive,
  book: Book,
  { member }: Sheet,
): Promise<boolean> {
  const rows = new SheetRows(book);
  for await (const _ of readXml(member.name, archive.chunks(member), rows)) {
    if (rows.rows.length > 0) return true;
  }
  return false;
}

/** A cell of a few bytes can stand for a long shared text, so a small file can have huge rows. */
async function requireUsualTexts(
  archive: Archive,
  book: Book,
  { name, member }: Sheet,
): Promise<void> {
  const longest = book.texts.reduce((a, { length }) => Math.max(a, length), 0);
  const cellsMax = member.uncompressedSize / '<c t="s"><v>0</v></c>'.length;
  if (longest * cellsMax <= sheetTextCharsMax) return;
  const rows = new SheetRows(book);
  for await (const _ of readXml(member.name, archive.chunks(member), rows)) {
    rows.rows.length = 0;
    if (rows.chars <= sheetTextCharsMax) continue;
    throw new DamagedFile(
      `the cells of sheet ${
        quote(name)
      } have more than ${sheetTextCharsMax} characters; if that is right, save the sheet as CSV`,
    );
  }
}

/** Excel does not tell the case of names apart. */
function matchingSheets({ sheets }: Book, pattern: string): readonly Sheet[] {
  const matches = textPattern(pattern.toLowerCase());
  const found = sheets.filter(({ name }) => matches(name.toLowerCase()));
  if (found.length > 0) return found;
  throw new DamagedFile(
    `it has no sheet ${quote(pattern)}; set ${
      optionText("source", "sheet")
    } to one of ${namesOf(sheets)}`,
  );
}

function namesOf(sheets: readonly Sheet[]): string {
  const names = sheets.slice(0, 20).map(({ name }) => quote(name)).join(", ");
  return sheets.length > 20 ? `${names} and ${sheets.length - 20} more` : names;
}
