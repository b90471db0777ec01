// Pure: no I/O, no clock, no randomness.
/**
 * Finds the files and packages that a function imports, without a parser. A find in a comment costs
 * only a run of the bundler.
 */
import { linesOf } from "../../core/topology/bundle_lines.ts";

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

/**
 * True if all imported names look like types, though the code does not say `import type`. Such code
 * can run without a bundle, because the runtime removes these imports.
 */
export function mayImportOnlyTypes(code: string): boolean {
  return code.matchAll(imports).every(([, start]) => {
    if (!isLoaded(start!)) return true;
    const names = /import\s*\{([^}]*)\}/.exec(start!)?.[1]?.match(/\w+/g);
    return names?.every((name) =>
      name === "type" || name === "as" ||
      /^[A-Z].*[a-z]/.test(name) &&
        !new RegExp(`\\b${name}\\s*[.(]`).test(code)
    );
  });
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
