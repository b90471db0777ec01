/** Publishes drafts by renaming them. The folder of a sink stays as it is, and so does a link to a file. */
import { existsSync } from "node:fs";
import { basename, dirname } from "node:path";
import type { BinaryInput } from "../../shared/formats/binary_format.ts";
import { realPath } from "../../../base/real_path.ts";
import { grantedPath } from "../../shared/files/granted_path.ts";
import { hasPlaceholder } from "../../shared/placeholders/template.ts";
import { type FileSinkOptions, fixedFolder } from "../definition.ts";
import { diskError, ifFound, keepRights, readAt } from "../disk.ts";
import {
  namedPaths,
  partEnding,
  partsFolder,
  pathsWithParts,
} from "../named_paths.ts";
import type { Destination, NewFile } from "./destination.ts";
import { draftEnding } from "./options.ts";
import { syncFolder } from "../../../base/folders.ts";

const sticky = 0o1000;

export class DiskDestination implements Destination {
  readonly kind: string;
  readonly draftsIn: string;
  readonly target: string;
  #files: readonly NewFile[] = [];

  constructor(options: FileSinkOptions) {
    const { folder, path } = options;
    this.kind = path === undefined ? "folder" : "file";
    this.target = realPath(folder ?? path!);
    // A rename cannot leave its file system.
    this.draftsIn = path === undefined || hasPlaceholder(path)
      ? fixedFolder(options)
      : dirname(this.target);
  }

  check(name: string): void {
    try {
      const old = ifFound(() => Deno.statSync(name));
      if (old && !old.isFile) throw new Error("it is not a file");
      if (!old) return;
      // A rename would ignore that the file is read-only.
      Deno.openSync(name, { append: true }).close();
    } catch (error) {
      throw diskError(`write to "${name}"`, error);
    }
    this.checkRemoval([realPath(name)]);
  }

  checkRemoval(names: readonly string[]): void {
    for (const [dir, own] of Map.groupBy(names, (name) => dirname(name))) {
      try {
        const trial = Deno.makeTempFileSync({ dir, prefix: draftEnding });
        const user = Deno.statSync(trial).uid, folder = Deno.statSync(dir);
        Deno.removeSync(trial);
        // In a folder such as /tmp, users remove only their own files.
        if (!user || user === folder.uid || !(folder.mode! & sticky)) continue;
        const other = own.find((name) => Deno.lstatSync(name).uid !== user);
        if (other) throw new Error(`"${other}" belongs to another user`);
      } catch (error) {
        throw diskError(`replace files in "${dir}"`, error);
      }
    }
  }

  open(name: string): Promise<(BinaryInput & Disposable) | undefined> {
    return Promise.resolve(diskInput(name));
  }

  /** After a crash, all rows of a Parquet file can still be in its parts. */
  hasBytes(name: string): boolean {
    return !!ifFound(() => Deno.statSync(name))?.size ||
      !!ifFound(() => [...Deno.readDirSync(partsFolder(name))])
        ?.some((part) => part.name.endsWith(partEnding));
  }

  targets(template: string): readonly string[] {
    const end = template.endsWith("/") ? "/" : "";
    const visible = namedPaths(template.slice(0, -end.length || undefined))
      .map((it) => it + end)
      .filter((path) => !basename(path).startsWith(".") && existsSync(path));
    return [...new Set([...visible, ...end ? [] : pathsWithParts(template)])];
  }

  *list(folder: string, below = ""): Generator<string> {
    if (!ifFound(() => Deno.statSync(folder + below))) return;
    for (const { name } of Deno.readDirSync(folder + below)) {
      const path = below + name;
      if (!ifFound(() => Deno.statSync(folder + path))?.isDirectory) yield path;
      else if (name.includes("=")) yield* this.list(folder, `${path}/`);
      else yield `${path}/`;
    }
  }

  prepare(files: readonly NewFile[]): void {
    this.#files = files.map(({ draft, name: given }) => {
      // A placeholder can name a file of a router. A run has no other limits.
      const name = realPath(grantedPath(given, {}));
      Deno.mkdirSync(dirname(name), { recursive: true });
      if (Deno.statSync(dirname(name)).dev !== Deno.statSync(draft).dev) {
        throw new Error(
          `"${name}" is on another file system than "${this.draftsIn}"; give it a sink of its own`,
        );
      }
      keepRights(name, draft);
      return { draft, name };
    });
  }

  /** Nothing waits between the first rename and the last removal, so a folder has both only for a moment. */
  async publish(old: readonly string[]): Promise<void> {
    const names = this.#files.map(({ name }) => name);
    for (const { draft, name } of this.#files) Deno.renameSync(draft, name);
    for (const name of old) ifFound(() => Deno.removeSync(name));
    // A later run would add the hidden rows that a crash has left beside a Parquet file.
    for (const name of names) {
      ifFound(() => Deno.removeSync(partsFolder(name), { recursive: true }));
    }
    const folders = new Set([...names, ...old].map((name) => dirname(name)));
    for (const folder of folders) await syncFolder(folder);
  }

  async [Symbol.asyncDispose](): Promise<void> {}
}

/** Undefined if the file is missing. */
export function diskInput(
  path: string,
): (BinaryInput & Disposable) | undefined {
  const file = ifFound(() => Deno.openSync(path));
  return file && {
    size: file.statSync().size,
    readAt: (byte, length) => readAt(file, byte, length),
    [Symbol.dispose]: () => file.close(),
  };
}
