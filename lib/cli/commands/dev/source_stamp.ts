/**
 * Notices edits of a program. Its files are the source files that its command names, those in a folder that it names,
 * and all that they import by a relative path. Other files can be the program's own output, so they restart nothing.
 *
 *   node price.ts             price.ts, and ./tax.ts if price.ts imports it
 *   python sink.py out.txt    sink.py, and rows.py if sink.py has "import rows"
 *   go run ./lookup           each source file below lookup/
 */
import { readdirSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { filesNamedIn, importPattern, stampOf } from "../serve/files_stamp.ts";

const sourceName = /\.([cm]?[jt]s|[jt]sx|py|go|rs|java|kt|rb|sh)$/;
const foreignName = /^\.|^(node_modules|target|venv|vendor)$/;
const requirePattern = /\brequire\(["'](\.\.?\/[^"'\n]+)/g;
const pythonImport = /^\s*(?:from|import)\s+([\w.]+)/gm;

/** Never rejects. */
export function sourceStamp(command: string): Promise<string> {
  const words = command.match(/[^\s"';&|<>()]+/g) ?? [];
  return stampOf(() => words.flatMap(sourcesAt), importsOf);
}

function sourcesAt(path: string): string[] {
  try {
    if (!statSync(path).isDirectory()) {
      return sourceName.test(path) ? [path] : [];
    }
    return readdirSync(path, { withFileTypes: true })
      .filter((each) => !foreignName.test(each.name) && !each.isSymbolicLink())
      .flatMap(({ name }) => sourcesAt(join(path, name))).sort();
  } catch {
    // Most words of a command are no paths.
    return [];
  }
}

function importsOf(file: string, text: string): string[] {
  if (!file.endsWith(".py")) {
    return filesNamedIn(file, text, [importPattern, requirePattern]);
  }
  return Array.from(
    text.matchAll(pythonImport),
    ([, name]) => resolve(dirname(file), `${join(...name!.split("."))}.py`),
  );
}
