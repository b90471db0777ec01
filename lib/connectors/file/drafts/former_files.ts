/** Reads the Parquet files that a run replaces, so that the new ones keep their types. Only Parquet loads this file. */
import { Code, hasCode } from "../../../base/errors.ts";
import { DamagedFile } from "../../shared/formats/format.ts";
import {
  factsOf,
  type FileFacts,
} from "../../shared/formats/parquet/file_facts.ts";
import {
  FormerColumns,
  reportRetyped,
} from "../../shared/formats/parquet/former_columns.ts";
import type { StageContext } from "../../shared/contract/contract.ts";
import type { FileSinkOptions } from "../definition.ts";
import { type Destination, oldParts } from "./destination.ts";
import { diskInput } from "./disk_destination.ts";

export class FormerFiles {
  /** By the name of the target. */
  readonly #known = new Map<
    string,
    { file: FileFacts | undefined; columns: FormerColumns }
  >();

  constructor(
    readonly destination: Destination,
    readonly options: FileSinkOptions,
    readonly stage: StageContext,
  ) {}

  async columnsOf(target: string): Promise<FormerColumns> {
    const { feed, log } = this.stage;
    if (!this.#known.has(target)) {
      const file = await this.#newestFile(target);
      const rules = await feed?.typeRules() ?? new Map();
      this.#known.set(target, {
        file,
        columns: new FormerColumns(file, rules, log),
      });
    }
    return this.#known.get(target)!.columns;
  }

  /** `draft` is the path of the target's last new file. */
  async report(target: string, draft: string | undefined): Promise<void> {
    const old = this.#known.get(target)?.file;
    if (!old || !draft) return;
    using input = diskInput(draft)!;
    reportRetyped(old, await factsOf(input), target, this.stage.log);
  }

  /** A sink may replace a file that is damaged, or that it may not read. */
  async #newestFile(target: string): Promise<FileFacts | undefined> {
    const { destination, options } = this;
    if (!options.replace) return undefined;
    const timeOf = (path: string) => path.slice(path.lastIndexOf("/") + 1);
    const name = options.path === undefined
      ? (await oldParts(destination, target, options))
        .filter((name) => name.endsWith(".parquet"))
        .sort((a, b) => timeOf(a) < timeOf(b) ? -1 : 1).at(-1)
      : target;
    try {
      using input = name ? await destination.open(name) : undefined;
      return input?.size ? await factsOf(input) : undefined;
    } catch (error) {
      const isUnreadable = error instanceof DamagedFile ||
        error instanceof Deno.errors.PermissionDenied ||
        hasCode(error, Code.PermissionDenied);
      if (!isUnreadable) throw error;
    }
  }
}
