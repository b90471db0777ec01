/**
 * Joins signals for the time of one piece of work. Use it in place of `AbortSignal.any` in code that runs on
 * Node.js, or if a listener may stay. A long-lived signal keeps each result of `AbortSignal.any` that still
 * has a listener.
 */

/** The joins of a signal share one listener, because Node.js warns at the eleventh. */
const joinsOf = /* @__PURE__ */ new WeakMap<AbortSignal, Set<JoinedSignal>>();

function abortJoins(this: AbortSignal): void {
  for (const join of joinsOf.get(this)!) join.abort(this.reason);
}

export class JoinedSignal {
  readonly #controller = new AbortController();
  readonly #sources: readonly AbortSignal[];
  /** Aborts with the reason of the first source that aborts. */
  readonly signal: AbortSignal = this.#controller.signal;

  constructor(...sources: readonly (AbortSignal | undefined)[]) {
    this.#sources = sources.filter((source) => !!source);
    for (const source of this.#sources) {
      const joins = joinsOf.get(source) ?? new Set();
      if (joins.size === 0) source.addEventListener("abort", abortJoins);
      joinsOf.set(source, joins.add(this));
    }
    const aborted = this.#sources.find((source) => source.aborted);
    if (aborted) this.abort(aborted.reason);
  }

  /** Also closes. */
  abort(reason?: unknown): void {
    this.close();
    this.#controller.abort(reason);
  }

  /** Stops following the sources. Idempotent. */
  close(): void {
    for (const source of this.#sources) {
      const joins = joinsOf.get(source)!;
      joins.delete(this);
      if (joins.size === 0) source.removeEventListener("abort", abortJoins);
    }
  }
}
