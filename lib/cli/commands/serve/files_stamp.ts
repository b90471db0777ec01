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

const namedFiles = [
  /(?<!\$\{)\bfile["']?:\s*(?:"([^"\n]+)"|'([^'\n]+)'|([^\s{},][^\r\n#,}]*))/g,
  /\b(?:from|import)\s*\(?\s*\\?["'](\.\.?\/[^"'\\\n]+)/g,
];

/** Never rejects, and is never empty. */
export async function filesStamp(path: string | undefined): Promise<string> {
  if (path === undefined) return digest([]);
  const stamps: string[] = [];
  try {
    const files = new Set(pipelineFilesIn([path]).map((file) => resolve(file)));
    for (const file of files) {
      const text = textOf(file);
      stamps.push(digest([file, text]));
      for (const found of namedFiles.flatMap((it) => [...text.matchAll(it)])) {
        files.add(resolve(dirname(file), found.slice(1).join("").trim()));
      }
      await nextTurn();
    }
  } catch (error) {
    stamps.push(messageOf(error));
  }
  return digest(stamps);
}

/** A file that cannot be read counts as empty. */
function textOf(file: string): string {
  try {
    return readBeside("", file);
  } catch {
    return "";
  }
}
