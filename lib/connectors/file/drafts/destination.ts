/** The disk or the bucket that gets the drafts of a run, and the rule for what a run may remove there. */
import { Code, quote } from "../../../base/errors.ts";
import { errorWith, hasRows, type Problem } from "../../../base/problem.ts";
import type { BinaryInput } from "../../shared/formats/binary_format.ts";
import { extensionOf } from "../../shared/formats/format.ts";
import { tableKindOf } from "../../shared/formats/lake_names.ts";
import { hasPlaceholder } from "../../shared/placeholders/template.ts";
import { type FileSinkOptions, sinkFormat } from "../definition.ts";

/** A name is a path or a key. The name of a folder ends with a slash, or is empty. */
export interface Destination extends AsyncDisposable {
  /** For messages: `file`, `prefix`. */
  readonly kind: string;
  /** The local folder for the drafts, and the whole name of their target, which two runs must not share. */
  readonly draftsIn: string;
  readonly target: string;
  /** Throws if no draft could take the name of this file. */
  check?(name: string): void;
  /** Throws if these files could not be removed. */
  checkRemoval?(names: readonly string[]): void;
  /** Undefined if the file is missing. */
  open(name: string): Promise<(BinaryInput & Disposable) | undefined>;
  hasBytes(name: string): boolean | Promise<boolean>;
  /** The targets that exist of a template with placeholders. A name can come twice. */
  targets(template: string): Iterable<string> | AsyncIterable<string>;
  /** The paths below a folder, at least those in the folders of partitions. */
  list(folder: string): Iterable<string> | AsyncIterable<string>;
  /** True for a part of a sink that names its parts in another way. */
  hasWritten?(name: string): Promise<boolean>;
  /** Does the slow part of publishing. Readers see nothing of it. */
  prepare(files: readonly NewFile[], retry: Retry): void | Promise<void>;
  /** Gives the prepared files their names, and then removes the old ones. */
  publish(old: readonly string[], retry: Retry): Promise<void>;
}

/** Repeats the work during an outage, as long as the run may wait. */
export type Retry = <T>(work: () => Promise<T>) => Promise<T>;

export interface NewFile {
  /** Its path in the folder of drafts. */
  readonly draft: string;
  readonly name: string;
}

const partitions = /^([^/]+=[^/]*\/)*/;

/** As `SinkFolder` names its files, merged ones too. */
export const partName =
  /(?<=^|\/)\d{8}T\d{9}Z-[\da-f]{12}(-[\da-f]+)*\.(jsonl|[ct]sv|txt|avro|parquet)(\.gz|\.zst)?$/;

/** Yields the files of a folder that readers take for its rows. `isPart` is true if a sink has written the file. */
async function* dataFiles(
  destination: Destination,
  folder: string,
  options: FileSinkOptions,
): AsyncGenerator<{ readonly path: string; readonly isPart: boolean }> {
  const extension = extensionOf(sinkFormat(options));
  for await (const path of destination.list(folder)) {
    const name = path.replace(partitions, "");
    if (tableKindOf(name.split("/")[0]!)) yield { path, isPart: false };
    if (/^[._]|\//.test(name)) continue;
    const isPart = partName.test(name) ||
      !!await destination.hasWritten?.(folder + path);
    if (isPart || name.replace(/\.(gz|zstd?)$/, "").endsWith(extension)) {
      yield { path, isPart };
    }
  }
}

/** The name of the sink's target, which can have placeholders. */
export function targetOf({ folder, path }: FileSinkOptions): string {
  return path ?? folder!.replace(/[^/]$/, "$&/");
}

export async function hasData(
  destination: Destination,
  template: string,
  options: FileSinkOptions,
): Promise<boolean> {
  const names = hasPlaceholder(template)
    ? destination.targets(template)
    : [template];
  for await (const name of names) {
    if (options.path === undefined) {
      for await (const _ of dataFiles(destination, name, options)) return true;
    } else if (await destination.hasBytes(name)) return true;
  }
  return false;
}

/** The parts that the new files of a target replace. Throws FailedPrecondition if the run must leave the target alone. */
export async function oldParts(
  destination: Destination,
  target: string,
  options: FileSinkOptions,
): Promise<readonly string[]> {
  const refusal = (words: string, problem?: Problem): Error =>
    errorWith(Code.FailedPrecondition, {
      ...problem,
      text: `The ${destination.kind} ${quote(target)} ${words}`,
    });
  const isFull = "has rows already, so nothing was changed";
  if (options.path !== undefined) {
    destination.check?.(target);
    if (options.replace || !await destination.hasBytes(target)) return [];
    throw refusal(isFull, hasRows);
  }
  const parts: string[] = [];
  for await (const file of dataFiles(destination, target, options)) {
    if (!file.isPart) {
      throw refusal(
        `has ${
          quote(file.path)
        }, which is no part that a sink has written. Readers would get its rows too. Move it away, or choose another ${destination.kind}`,
      );
    }
    if (!options.replace) throw refusal(isFull, hasRows);
    parts.push(target + file.path);
  }
  destination.checkRemoval?.(parts);
  return parts;
}
