// Pure: no I/O, no clock, no randomness.
/**
 * Finds the files and packages that a function imports, without a parser. A find in a comment costs
 * only a run of the bundler.
 */
import { linesOf } from "../function/bundle_lines.ts";

/** The start of an import, its quote, and a file or a package. */
const imports =
  /((?:^|[;}])[ \t]*(?:import|export)\b(?:[\p{ID_Continue}$\s{},*]|\/\/.*\n|\/\*[^*]*\*+\/)*?|\bimport\s*\(\s*)(["'])((?:\.\.?\/|npm:|jsr:)[^"'\n]*)\2/gmu;
const onlyTypes =
  /^\W*(?:import|export)(?:\s+type\s+(?!from\b)|\s*\{(?:\s*type\s[^,}]+,?)+\s*\})/;

/** False for a bundle, and for code that imports only types and built-in modules. */
export function needsBundle(code: string): boolean {
  return linesOf(code) === undefined &&
    code.matchAll(imports).some(([, start]) => isLoaded(start!));
}

/** The code with `resolve` applied to each relative path that it imports. Its lines stay. */
export function withResolvedPaths(
  code: string,
  resolve: (path: string) => string,
): string {
  return code.replace(
    imports,
    (all, start: string, _quote, name: string) =>
      name.startsWith(".") && isLoaded(start)
        ? start + JSON.stringify(resolve(name))
        : all,
  );
}

function isLoaded(start: string): boolean {
  return !onlyTypes.test(start) && /(\bfrom|\bimport|\()\s*$/.test(start);
}
