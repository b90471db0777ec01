/**
 * One Parquet file as the target of a sink. Such a file cannot grow, so each batch becomes a part in a
 * hidden folder beside it. From time to time, a new file with the old rows and the parts replaces the file.
 * Its footer names these parts, so no row comes twice if a crash keeps them from being deleted.
 */
import { basename } from "node:path";
import { factsOf, partsNote } from "../shared/formats/parquet/file_facts.ts";
import {
  groupFiles,
  joinedFile,
} from "../shared/formats/parquet/file_joiner.ts";
import { widenedGroups } from "../shared/formats/parquet/field_widener.ts";
import { TooNarrow } from "../shared/formats/parquet/file_widener.ts";
import { type DataType, isSameType } from "../shared/column_types/data_type.ts";
import type { StageContext } from "../shared/contract/contract.ts";
import type { FolderSchema } from "../shared/files/folder_schema.ts";
import type { StoredFile } from "../shared/files/folder_store.ts";
import { type KnownFile, withFacts } from "../shared/files/folder_survey.ts";
import type { FileSinkOptions } from "./definition.ts";
import { ifFound } from "./disk.ts";
import { withLock } from "./file_lock.ts";
import { laterMark, partEnding, partsFolder } from "./named_paths.ts";
import { SinkFolder } from "./sink_folder.ts";

/** Parts that are added to a Parquet file at a time. Its footer names them. More take a further copy of the file. */
const joinedPartsMax = 10_000;

export class ParquetFile extends SinkFolder {
  readonly #name: string;
  readonly #parts: string;
  #hasRows = false;

  constructor(options: FileSinkOptions, stage: StageContext) {
    super(options, stage, partEnding);
    this.#name = basename(options.path!);
    this.#parts = partsFolder(this.#name);
  }

  override async add(bytes: Uint8Array): Promise<string> {
    // A join writes the file before it removes the parts, so the parts are listed first.
    this.#hasRows ||= this.#listParts().length + this.#whole().length > 0;
    const mark = this.#hasRows ? laterMark : "";
    const path = await super.add(bytes, `${this.#parts}/`, mark);
    this.#hasRows = true;
    return path;
  }

  override async *list(): AsyncGenerator<readonly StoredFile[]> {
    yield [...this.#whole(), ...this.#listParts()];
  }

  /** Throws unless the file is missing, or is a file that a sink has written. */
  async requireOwn(signal: AbortSignal): Promise<KnownFile | undefined> {
    const [file] = this.#whole();
    if (!file) return undefined;
    const [known] = await Array.fromAsync(withFacts(this, [file], signal));
    if (known?.isOwn) return known;
    if (this.#whole()[0]?.version !== file.version) {
      return await this.requireOwn(signal);
    }
    throw new Error(
      `${
        known ? "another program has written it" : "it is damaged"
      }; move it away first`,
    );
  }

  /** Moves the rows of all parts into the file. */
  async join(schema: FolderSchema, signal: AbortSignal): Promise<void> {
    if (!ifFound(() => Deno.statSync(this.granted(this.#parts)))) return;
    await withLock(this.granted(`${this.#parts}/lock`), signal, async () => {
      const paths = this.#listParts().map(({ path }) => path);
      while (paths.length > 0) {
        await this.#joinSome(paths.splice(0, joinedPartsMax), schema, signal);
      }
    });
    try {
      Deno.removeSync(this.granted(this.#parts));
    } catch {
      // A new part has come.
    }
  }

  async #joinSome(
    paths: readonly string[],
    schema: FolderSchema,
    signal: AbortSignal,
  ): Promise<void> {
    const whole = await this.requireOwn(signal);
    const done: string[] = JSON.parse(whole?.notes.get(partsNote) ?? "[]");
    await this.#removeParts(done);
    const parts = paths.flatMap((path) => this.stored(path) ?? []);
    if (parts.length === 0) return;
    const files = [...whole ? [whole] : [], ...parts];
    const types: DataType[] = [];
    for (const file of files) {
      using input = this.open(file);
      types.push((await factsOf(input)).type);
    }
    // The parts can be from another process.
    schema.forgetFiles();
    await schema.refresh();
    for (const type of types) schema.grow(type);
    const names = parts.map(({ path }) => basename(path));
    for (;;) {
      const { type } = schema, style = schema.styleOf(type);
      const notes = { ...style.notes, [partsNote]: JSON.stringify(names) };
      try {
        const chunks = joinedFile(
          this.#pieces(files, types, schema, signal),
          notes,
        );
        await this.write(this.#name, chunks, signal);
        return await this.#removeParts(names);
      } catch (error) {
        if (!(error instanceof TooNarrow)) throw error;
        await schema.accept(error.needed);
        if (schema.type === type) throw error;
      }
    }
  }

  async *#pieces(
    files: readonly StoredFile[],
    types: readonly DataType[],
    schema: FolderSchema,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    const { type } = schema, style = schema.styleOf(type);
    for (const [n, file] of files.entries()) {
      using input = this.open(file);
      const pieces = isSameType(types[n]!, type)
        ? groupFiles(input)
        : widenedGroups(input, types[n]!, type, style);
      for await (const piece of pieces) {
        signal.throwIfAborted();
        yield piece;
      }
    }
  }

  async #removeParts(names: readonly string[]): Promise<void> {
    if (names.length === 0) return;
    await this.remove(names.map((name) => `${this.#parts}/${basename(name)}`));
  }

  /** An empty file counts as missing. */
  #whole(): StoredFile[] {
    const file = this.stored(this.#name);
    return file?.size ? [file] : [];
  }

  /** In the order of their writing. */
  #listParts(): StoredFile[] {
    return this.namesIn(this.#parts).filter((name) => name.endsWith(partEnding))
      .sort().flatMap((name) => this.stored(`${this.#parts}/${name}`) ?? []);
  }
}
