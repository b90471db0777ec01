/**
 * `serve --disable-removed`. A router keeps the ids of its files in its data directory, and acts only when its own
 * files change. So a router with older files undoes nothing, even after a restart. In a rollout from {a, b} to {a, c}:
 *
 *   router 3 had {a, b}, and has {a, c}   it disables b, and creates c
 *   router 1 had {a, b}, and has {a, b}   it leaves b disabled, and c enabled
 *   router 3 had {a, c}, and has {a, b}   a rollback: it disables c, and enables b
 */
import { existsSync, readFileSync } from "node:fs";
import type { PipelineConfig } from "../../../../proto/messages/router.ts";
import { log } from "../../../base/log.ts";
import { replaceFile } from "../../../core/cluster/store/replace_file.ts";
import type { CallContext } from "../../../core/net/rpc/handler.ts";
import type { RouterParts } from "../../../router/router_parts.ts";
import { followsFile, isRemoved } from "./removals.ts";

export class ServedIds {
  readonly #parts: RouterParts;
  readonly #context: CallContext;
  readonly #path: string;
  #ids: ReadonlySet<string>;

  constructor(parts: RouterParts, context: CallContext) {
    this.#parts = parts;
    this.#context = context;
    this.#path = `${parts.dataDir}/served`;
    const text = existsSync(this.#path) ? readFileSync(this.#path, "utf8") : "";
    this.#ids = new Set(new URLSearchParams(text).getAll("id"));
  }

  /** Calls `apply` with the pipelines that were in the files, and are not among `wanted`. A paused one must leave too. */
  async withRemoved<Result>(
    wanted: readonly PipelineConfig[],
    apply: (removedIds: readonly string[]) => Promise<Result>,
  ): Promise<Result> {
    const gone = this.#ids.difference(new Set(wanted.map(({ id }) => id)));
    if (gone.size === 0) return await apply([]);
    const { signal } = this.#context;
    const { pipelines, history } = await this.#parts.replicated.upToDate(
      signal,
    );
    for (const { id, was } of wanted) {
      if (was && !pipelines.shownAs(id)) gone.delete(was);
    }
    const removedIds: string[] = [];
    for (const id of gone) {
      const stored = pipelines.shownAs(id);
      if (!stored) continue;
      if (followsFile(history.of(stored.pipelineId))) removedIds.push(id);
      else if (stored.enabled) {
        log.warn(
          'Pipeline keeps running without its file: it was changed by hand. "disable" stops it',
          { pipeline: id },
        );
      }
    }
    const runningIds = removedIds.filter((id) =>
      pipelines.shownAs(id)!.enabled
    );
    const result = await apply(removedIds);
    const after = await this.#parts.replicated.upToDate(signal);
    for (const id of runningIds) {
      // Its joint change was refused, so the next pass must stop it.
      if (after.pipelines.shownAs(id)?.enabled) {
        gone.delete(id);
        continue;
      }
      log.warn(
        'Pipeline disabled: its file was removed. It keeps its position, slots and streams until "delete"',
        { pipeline: id },
      );
    }
    this.#store(this.#ids.difference(gone));
    return result;
  }

  /** True if another router has seen this pipeline's file go, and this one has not yet. Warns of that. */
  async isOutdated(id: string): Promise<boolean> {
    if (!this.#ids.has(id)) return false;
    const state = await this.#parts.replicated.upToDate(this.#context.signal);
    const stored = state.pipelines.shownAs(id);
    if (!stored || !isRemoved(state.history.of(stored.pipelineId))) {
      return false;
    }
    log.warn(
      'Pipeline stays disabled: its file was removed at another router. "enable" runs it again',
      { pipeline: id },
    );
    return true;
  }

  /** Notes applied pipelines. A refused one must still count as new at its next try. */
  add(ids: Iterable<string>): void {
    this.#store(this.#ids.union(new Set(ids)));
  }

  #store(ids: ReadonlySet<string>): void {
    if (ids.symmetricDifference(this.#ids).size === 0) return;
    const pairs = Array.from(ids, (id) => ["id", id]);
    replaceFile(this.#path, new URLSearchParams(pairs).toString());
    this.#ids = ids;
  }
}
