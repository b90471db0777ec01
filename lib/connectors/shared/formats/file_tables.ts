/** The tables inside one file: the sheets of a workbook, the files of a zip, or the arrays of a JSON document. */
import {
  type BinaryInput,
  binaryNameOf,
  binaryReader,
} from "./binary_format.ts";
import { compressionOf } from "./compression.ts";
import { ContentChunks } from "./content_chunks.ts";
import { DamagedFile, type ReadOptions } from "./format.ts";
import { type JsonMember, JsonOutline } from "./json_outline.ts";
import { outlineMembersMax, readChunkBytes } from "./limits.ts";
import { type FoundTable, tablesBelow } from "./table_files.ts";

/** Empty for any other file. Throws DamagedFile. */
export async function tablesInFile(
  input: BinaryInput,
  options: ReadOptions,
): Promise<readonly FoundTable[]> {
  const readAt = (byte: number) => input.readAt(byte, readChunkBytes);
  const start = await readAt(0);
  if (binaryNameOf(start, "", {}) === "zip") {
    const { sheets = [], members = [] } = await (await binaryReader("zip"))
      .parts!(input, options);
    return [
      ...sheets.map((sheet) => tableOf(sheet, sheet, { sheet })),
      ...tablesOfZip(members),
    ];
  }
  const outline = new JsonOutline(options.encoding);
  await using content = new ContentChunks(readAt, compressionOf(start));
  for (let byte = 0, chunk; !outline.hasEnded; byte += chunk.bytes.length) {
    if (!(chunk = await content.at(byte, byte))) break;
    outline.push(chunk.bytes);
  }
  if (!outline.isCut) return tablesOfDocument(outline);
  throw new DamagedFile(`it has more than ${outlineMembersMax} members`);
}

/** A zip of one folder stands for that folder. */
function tablesOfZip(members: readonly string[]): FoundTable[] {
  const top = /^[^/]*\//.exec(members[0] ?? "")?.[0] ?? "";
  const folder = members.every((name) => name.startsWith(top)) ? top : "";
  return tablesBelow(
    members.map((name) => name.slice(folder.length)),
    (_, paths) => ({ members: paths.map((path) => `/${folder}${path}`) }),
  );
}

/** `data.users` is the table `users`, or `data_users` if another array has that name too, even an empty one. */
function tablesOfDocument({ members, tables }: JsonOutline): FoundTable[] {
  const lastName = ({ names }: JsonMember) => names.at(-1)!;
  const empty = members.filter(({ kind }) => kind === "empty");
  const alike = Map.groupBy([...tables, ...empty], lastName),
    arrays = new Set(tables);
  return members.map((each) => {
    const name = alike.get(lastName(each))?.length === 1
      ? lastName(each)
      : each.names.join("_");
    return arrays.has(each)
      ? tableOf(name, each.path, { records_at: each.path })
      : {
        name: each.path,
        part: each.path,
        isScalar: each.kind === "value" && !Array.isArray(each.value),
      };
  });
}

function tableOf(name: string, part: string, options: object): FoundTable {
  return { name, part, options };
}
