/** The driver of a mirror whose target is a `MirrorStore`. */
import { Code, hasCode, messageOf } from "../../../../base/errors.ts";
import type {
  SinkDriver,
  SourceTables,
  StageContext,
  TableName,
} from "../../contract/contract.ts";
import type { ChangeCursor } from "../cursor.ts";
import { mirrorReadKeysMax } from "../limits.ts";
import type { MigrationStep } from "../migrations/steps.ts";
import type { MirrorOptions } from "../options.ts";
import { checkMirror } from "../owners.ts";
import { MirrorSession } from "../session.ts";
import { TableWait } from "../stops.ts";
import type { MirrorTarget } from "../target.ts";
import type { PendingTransaction } from "../whole/pending_transaction.ts";
import { mirrorWriter } from "../writer.ts";
import { Marks } from "./marks.ts";
import type { MirrorStore } from "./store.ts";
import { StoreCopy } from "./store_copy.ts";
import type { StoreListing } from "./store_inspector.ts";
import { StoreMigration } from "./store_migration.ts";

/** Tables that a mirror writes, and that `apply` checks, at the same time, if each needs its own requests. Others wait. */
const mirrorLanes = 8;
const mirrorChecksAtOnce = 16;

/** Without `listingOf`, `verify` refuses the mirror, and it cannot tell the rows of partitions apart. */
export function storeDriver<
  Options extends MirrorOptions,
  Store extends MirrorStore,
>(
  storeOf: (options: Options, stage: StageContext) => Store,
  listingOf?: (store: Store) => StoreListing | Promise<StoreListing>,
): SinkDriver<Options> {
  return {
    check: async (options, stage, source) => {
      using store = storeOf(options, stage);
      const session = new MirrorSession(options, stage);
      return await checkMirror(
        session,
        new StoreTarget(session, store),
        source,
      );
    },
    open: (options, stage) =>
      mirrorWriter(
        options,
        stage,
        (session) => {
          const store = storeOf(options, stage);
          return new StoreTarget(session, store, listingOf?.bind(null, store));
        },
      ),
    ...listingOf && {
      inspect: async (options, stage) => {
        const { storeInspector } = await import("./store_inspector.ts");
        const store = storeOf(options, stage);
        return storeInspector(store, await listingOf(store));
      },
    },
  };
}

export class StoreTarget implements MirrorTarget {
  readonly serverName: string;
  readonly sharedWayOut: string;
  readonly lanes: number;
  readonly checksAtOnce: number;
  readonly marks: Marks;
  readonly pendingTransaction: PendingTransaction | undefined;
  /** Shrinks while rows are so large that a read has too many bytes. */
  keysInRead: number = mirrorReadKeysMax;
  /** The position in the store's `DeleteLog`, and that of the last change of this write. */
  #logged = "";
  #reached = "";
  #reachedIndex = 0;
  #hasDeleted = false;
  /** The calls of `#atomically` that are running. */
  #depth = 0;

  constructor(
    readonly session: MirrorSession,
    readonly store: MirrorStore,
    readonly listing?: () => StoreListing | Promise<StoreListing>,
  ) {
    this.serverName = store.serverName;
    this.sharedWayOut =
      `Use {{schema}} and {{table}} in the option "${store.noun}", or exclude one of them`;
    this.marks = new Marks(store, session.history);
    // A store with transactions has one connection.
    this.lanes = store.atomically ? 1 : mirrorLanes;
    this.checksAtOnce = store.atomically ? 1 : mirrorChecksAtOnce;
    const { pendingTransaction } = store;
    this.pendingTransaction = pendingTransaction && {
      ...pendingTransaction,
      isFenced: false,
      put: async (part, work) => {
        await work?.();
        await pendingTransaction.put(part);
      },
      atomically: (work) => this.#atomically(work),
    };
  }

  labelOf(table: TableName): string {
    const { store } = this;
    return `the ${store.noun} ${JSON.stringify(store.targetOf(table))}`;
  }

  check(source: SourceTables | undefined): Promise<readonly string[] | void> {
    return this.store.check(source);
  }

  async find(table: TableName): Promise<StoreCopy> {
    const { store } = this, claim = await store.claimOf(store.targetOf(table));
    const next = claim?.next && await store.claimOf(claim.next.target);
    return new StoreCopy(this, table, claim, next);
  }

  async migrate(
    changes: ChangeCursor,
    step: MigrationStep,
  ): Promise<"done" | "copy"> {
    const { session, store: { editor } } = this, { table } = changes;
    if (!editor) return "copy";
    const label = this.labelOf(
      step.kind === "rename table" ? step.from : table,
    );
    const outcome = await session.takeTime(
      `migrating ${label}`,
      new StoreMigration(this, editor, changes, step).run(),
    ).catch((error) => {
      if (error instanceof TableWait || hasCode(error, Code.Unavailable)) {
        throw error;
      }
      throw new TableWait(
        table,
        `the step "${step.kind}" has failed: ${
          messageOf(error)
        }. Mend that, or remove ${label} to get a new copy`,
      );
    });
    await editor.commit?.();
    return outcome;
  }

  /** `names` says what has got which name. */
  reportAside(names: Readonly<Record<string, string>>): void {
    this.session.stage.log.warn(
      "Data that only the target has was set aside: remove it if you do not need it",
      names,
    );
  }

  async write(
    { table: { origin } }: ChangeCursor,
    apply: () => Promise<void>,
  ): Promise<void> {
    const { store, session: { name } } = this, { deletes } = store;
    const work = async (): Promise<void> => {
      this.#reached = this.#logged = await deletes?.position(name, origin) ??
        "";
      this.#reachedIndex = 0;
      this.#hasDeleted = false;
      await apply();
      if (this.#hasDeleted) await deletes?.advance(name, origin, this.#reached);
    };
    await this.#atomically(work);
  }

  get position(): string {
    return this.#logged;
  }

  async isAhead(changes: ChangeCursor): Promise<boolean> {
    if (this.hasPassed(changes)) return true;
    const copy = await this.find(changes.table);
    return changes.isBefore(await copy.highestPosition(changes.table));
  }

  hasPassed(changes: ChangeCursor): boolean {
    return changes.isBefore(this.#logged);
  }

  /**
   * Notes a change of the present write. The position goes down if a buffer repeats records in the middle
   * of a batch. The rest of that repeat must not be skipped, because its start can undo later changes.
   */
  reach(index: number, position: string, deletes: boolean): void {
    this.#hasDeleted ||= deletes;
    // Lanes come to the records in any order.
    if (index < this.#reachedIndex) return;
    this.#reachedIndex = index;
    this.#reached = position;
  }

  onTimeout(): void {
    const warning = this.store.timeoutWarning;
    if (warning) this.session.stage.log.warn(warning);
  }

  close(): void {
    this.store[Symbol.dispose]();
  }

  /** An error ends the session. */
  async #atomically(work: () => Promise<void>): Promise<void> {
    if (this.#depth++ > 0) await work();
    else await (this.store.atomically?.(work) ?? work());
    if (--this.#depth === 0) this.marks.keep();
  }
}
