/**
 * Notices changes of the files of `serve`, of their functions' files, and of all that these import. It compares
 * contents, because file events miss the swapped link of a ConfigMap. It finds names without a parser, so a wrong
 * file has a stamp too. A name too many costs only a read.
 */
import { dirname, resolve } from "node:path";
import { messageOf } from "../../../base/errors.ts";
import { nextTurn } from "../../../base/pause.ts";
import { digest } from "../../../connectors/shared/contract/digest.ts";
import { readBeside } from "../../../pipelines/files/files.ts";
import { pipelineFilesIn } from "../pipeline_file/pipeline_folders.ts";

const filePattern =
  /(?<!\$\{)\bfile["']?:\s*(?:"([^"\n]+)"|'([^'\n]+)'|([^\s{},][^\r\n#,}]*))/g;
export const importPattern =
  /\b(?:from|import)\s*\(?\s*\\?["'](\.\.?\/[^"'\\\n]+)/g;

/** Never rejects, and is never empty. */
export function filesStamp(path: string | undefined): Promise<string> {
  return stampOf(
    () => path === undefined ? [] : pipelineFilesIn([path]),
    (file, text) => filesNamedIn(file, text, [filePattern, importPattern]),
  );
}

/** The same for any first files. `namedIn` returns the full paths of the further files that one of them needs. */
export async function stampOf(
  firstFiles: () => readonly string[],
  namedIn: (file: string, text: string) => readonly string[],
): Promise<string> {
  const stamps: string[] = [];
  try {
    const files = new Set(firstFiles().map((file) => resolve(file)));
    for (const file of files) {
      const text = textOf(file);
      stamps.push(digest([file, text]));
      for (const named of namedIn(file, text)) files.add(named);
      await nextTurn();
    }
  } catch (error) {
    stamps.push(messageOf(error));
  }
  return digest(stamps);
}

/** The groups of each pattern capture a path from the folder of `file`. */
export function filesNamedIn(
  file: string,
  text: string,
  patterns: readonly RegExp[],
): string[] {
  return patterns.flatMap((pattern) => [...text.matchAll(pattern)])
    .map((found) => resolve(dirname(file), found.slice(1).join("").trim()));
}

/** A file that cannot be read counts as empty. */
function textOf(file: string): string {
  try {
    return readBeside("", file);
  } catch {
    return "";
  }
}
