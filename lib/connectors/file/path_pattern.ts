/**
 * The options `path` and `exclude` of a `file` source, as tests of names. No regular expression is
 * used, so no pattern can take long.
 */
import { basename, dirname, isAbsolute, resolve, sep } from "node:path";
import { thisSystem } from "../../base/platform.ts";
import { comparedName, type System } from "../../base/systems.ts";
import { isLeftover } from "../shared/formats/lake_names.ts";

export interface PathOptions {
  readonly path: string;
  readonly exclude?: readonly string[] | undefined;
  readonly follow?: boolean | undefined;
  readonly all_files?: boolean | undefined;
}

/** The indexes of the parts of a pattern that a name in some folder can match. */
export type Steps = readonly number[];

const anyFolders = "**";

export class PathPattern {
  /** The folder before the first `*`. */
  readonly base: string;
  readonly first: Steps;
  /** The names below `base`. The last one is the name of the files. */
  readonly #parts: readonly string[];
  readonly #skipsLeftovers: boolean;
  readonly #excluded: readonly (readonly string[])[];
  readonly #system: System;

  /** With `folder`, the files are in that folder, even if its name has a `*`. */
  constructor(
    { path, exclude = [], all_files }: PathOptions,
    folder?: string,
    system: System = thisSystem,
  ) {
    this.#system = system;
    this.base = folder ?? baseFolder(path);
    const folders = folder === undefined ? foldersBelowBase(path) : [];
    // As the name of a file, `**` has always meant `*`.
    this.#parts = [...folders, basename(path).replace(/\*+/g, "*")];
    this.first = reach(this.#parts, [0]);
    this.#skipsLeftovers = !all_files;
    this.#excluded = exclude.map(exclusionOf);
  }

  get hasSubfolders(): boolean {
    return this.#parts.length > 1;
  }

  /** True if files match in a folder with these steps. */
  hasFiles(steps: Steps): boolean {
    return steps.includes(this.#parts.length - 1);
  }

  matchesFile(name: string): boolean {
    return this.#fits(this.#parts.at(-1)!, name, false);
  }

  /** The steps in a subfolder, or none if nothing in it can match. `**` follows no link, so it cannot loop. */
  below(steps: Steps, name: string, isLink: boolean): Steps {
    const parts = this.#parts;
    const next = steps.filter((at) =>
      at < parts.length - 1 && this.#fits(parts[at]!, name, false) &&
      !(isLink && parts[at] === anyFolders)
    ).map((at) => parts[at] === anyFolders ? at : at + 1);
    return reach(parts, next);
  }

  /**
   * Undefined unless this name is a leftover of a job. Otherwise true if the pattern has a `*` that fits the
   * name. A pattern such as `_SUCCESS` or `_committed_*` asks for the leftover.
   */
  leftover(steps: Steps, name: string, folder: string): boolean | undefined {
    if (!this.#skipsLeftovers || !isLeftover(name, folder)) return undefined;
    const fitting = steps.map((at) => this.#parts[at]!)
      .filter((part) => this.#fits(part, name, true));
    const isAskedFor = fitting.some((part) =>
      part === name || isLeftover(part.replaceAll("*", "0"))
    );
    return isAskedFor ? undefined : fitting.length > 0;
  }

  /** True if `exclude` names this file or folder. */
  excludes(path: string, isFolder: boolean): boolean {
    if (this.#excluded.length === 0) return false;
    const names = namesIn(resolve(path));
    return this.#excluded.some((parts) => {
      let steps = reach(parts, [0]);
      for (const name of names) {
        steps = reach(
          parts,
          steps.filter((at) =>
            at < parts.length && this.#fits(parts[at]!, name, true)
          ).map((at) => parts[at] === anyFolders ? at : at + 1),
        );
      }
      // If all in a folder is excluded, the folder need not be readable.
      return steps.includes(parts.length) ||
        isFolder && parts.at(-1) === "*" && steps.includes(parts.length - 1);
    });
  }

  /** A `*` matches as in the system's shell, and that of macOS tells capitals apart. */
  #fits(part: string, name: string, hidden: boolean): boolean {
    const system = this.#system;
    return system === "macos" && part.includes("*")
      ? fits(part, name, hidden)
      : fits(comparedName(part, system), comparedName(name, system), hidden);
  }
}

/** Tests whole paths, by default as the keys of a bucket. A pattern that ends with "/" stands for all files below it. */
export function pathTest(
  pattern: string,
  system: System = "unix",
): (path: string) => boolean {
  const [base] = /^([^*]*\/)?/.exec(pattern)!;
  const rest = pattern.slice(base.length).replace(/(^|\/)$/, "$&**/*");
  const below = new PathPattern({ path: rest }, undefined, system);
  return (path) => {
    const start = path.slice(0, base.length);
    if (comparedName(start, system) !== comparedName(base, system)) {
      return false;
    }
    const names = path.slice(base.length).split("/"), name = names.pop()!;
    const steps = names.reduce(
      (steps, folder) => below.below(steps, folder, false),
      below.first,
    );
    return below.hasFiles(steps) && below.matchesFile(name);
  };
}

export function baseFolder(path: string): string {
  let folder = dirname(path);
  while (folder.includes("*")) folder = dirname(folder);
  return folder;
}

export function isPathPattern(path: string): boolean {
  return /[^/]/.test(path) && !foldersBelowBase(path).includes("..");
}

export function filesBelow(folder: string): string {
  return `${folder.replace(/\/+$/, "")}/**/*`;
}

/** The path before a rotation: `app.log` for `app.log.1`, `app.log-20240101` and `app.log.2.gz`. */
export function stemOf(path: string): string {
  return path.replace(/([._-]\d[\d._T-]*)?(\.gz|\.zstd?)?$/, "");
}

function foldersBelowBase(path: string): string[] {
  const names = namesIn(dirname(path));
  const first = names.findIndex((name) => name.includes("*"));
  return first < 0 ? [] : names.slice(first);
}

/** A relative pattern matches the end of a path. */
function exclusionOf(pattern: string): string[] {
  return isAbsolute(pattern) || pattern.startsWith("../")
    ? namesIn(resolve(pattern))
    : [anyFolders, ...namesIn(pattern)];
}

function namesIn(path: string): string[] {
  return path.replaceAll(sep, "/").split("/").filter((name) =>
    name !== "" && name !== "."
  );
}

/** Adds the steps after each `**`, which can match no folder at all. */
function reach(parts: readonly string[], steps: Steps): Steps {
  const all = new Set(steps);
  for (const at of all) if (parts[at] === anyFolders) all.add(at + 1);
  return [...all].sort((a, b) => a - b);
}

/** As in a shell, `*` matches the dot of a hidden name only with `hidden`. */
function fits(part: string, name: string, hidden: boolean): boolean {
  if (part === name) return true;
  if (!hidden && part[0] === "*" && name[0] === ".") return false;
  let from = part.indexOf("*");
  if (from < 0 || !name.startsWith(part.slice(0, from))) return false;
  let at = from++;
  for (let to; (to = part.indexOf("*", from)) >= 0; from = to + 1) {
    if ((at = name.indexOf(part.slice(from, to), at)) < 0) return false;
    at += to - from;
  }
  return name.length - at >= part.length - from &&
    name.endsWith(part.slice(from));
}
