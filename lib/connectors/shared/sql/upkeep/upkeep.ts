/** Carries out `steps.ts` for the tables of a run, and tells the user what has changed. */
import { Code, hasCode, messageOf } from "../../../../base/errors.ts";
import type { Log } from "../../../../base/log.ts";
import { leftOut } from "../../../../base/problem.ts";
import type { Writer } from "../../contract/contract.ts";
import type { Builder, Target } from "../definitions/completion.ts";
import { copiedComment, reportFollowed } from "../definitions/copied_table.ts";
import type { Rule } from "../definitions/rules.ts";
import type { TableOptions } from "../options.ts";
import {
  type FoundTable,
  hasValues,
  keyColumns,
  type Refused,
  type TableEditor,
  type TablePart,
} from "./editor.ts";
import { liftingAfterRefusal, wideningFirst } from "./guards.ts";
import { inboundLifts } from "./inbound_keys.ts";
import { Notes, oldTypeError, type Task } from "./notes.ts";
import {
  inventoryWithDue,
  isMadeFromValues,
  isOwnTable,
  nextInventory,
  pairingOf,
  placeOf,
} from "./pairing.ts";
import {
  canRefuse,
  isWaiting,
  keepsType,
  type LiftStep,
  rankOf,
  skippingKeyOf,
  stepsAfter,
  stepsBefore,
} from "./steps.ts";
import { type WantedTable, wantedTable } from "./wanted_table.ts";

/** Names the rules, and adds them. Returns the added rules. A refused rule is reported, unless the rule is in `known`. */
export type AddRules = (
  builder: Builder,
  target: Target,
  rules: readonly Rule[],
  known: ReadonlySet<Rule>,
) => Promise<readonly Rule[]>;

interface OwnTable {
  readonly target: Target;
  readonly found: FoundTable;
  readonly wanted: WantedTable;
}

export class Upkeep {
  readonly #tables: readonly TableOptions[];
  readonly #targets: readonly Target[];
  readonly #mode: WantedTable["mode"];
  readonly #open: () => Promise<Builder>;
  readonly #log: Log;
  readonly #notes: Notes;
  readonly #waiting = new Set<Task>();
  readonly #lifted = new Set<Task<LiftStep>>();
  #isPostponed = false;
  #lateChanges = Promise.resolve();

  constructor(
    tables: readonly TableOptions[],
    targets: readonly Target[],
    hasDrafts: boolean,
    open: () => Promise<Builder>,
    log: Log,
  ) {
    const isUpdate = tables[0]!.on_conflict === "update";
    this.#tables = tables;
    this.#targets = targets;
    this.#mode = hasDrafts ? "replace" : isUpdate ? "update" : "append";
    this.#open = open;
    this.#log = log;
    this.#notes = new Notes(log);
  }

  /** Before the rows. */
  async loosen(): Promise<void> {
    await using builder = await this.#open();
    const { editor } = builder;
    const tables = await this.#read(editor);
    await save(editor, tables, "during");
    const tasks = tables.flatMap(({ target, wanted, found }) =>
      stepsBefore(wanted, found, editor).map((step) => ({ ...step, target }))
    );
    for (const { target, wanted, found } of tables) {
      target.source.skippingKey = skippingKeyOf(wanted, found);
    }
    const now: Task[] = [];
    for (const task of tasks) {
      if (isWaiting(task)) this.#waiting.add(task);
      else now.push(task);
    }
    await this.#loosen(editor, tables, now);
    this.#notes.report({ awaitsColumns: this.#mode === "replace" });
  }

  async #loosen(
    editor: TableEditor,
    tables: readonly OwnTable[],
    tasks: readonly Task[],
  ): Promise<void> {
    const isReplaced = this.#mode === "replace";
    const inbound = await inboundLifts(editor, tables, tasks, isReplaced);
    const all = [...tasks, ...inbound];
    for (const task of all.sort((a, b) => rankOf(a) - rankOf(b))) {
      if (task.kind === "retype") await this.#widen(editor, task);
      else await this.#perform(editor, task);
      this.#waiting.delete(task);
    }
  }

  /** Lets the waiting rules and the watched types of table `n` give way to its rows. */
  guarded(write: Writer["write"], n: number): Writer["write"] {
    const target = this.#targets[n]!;
    const own = [...this.#waiting].filter((it) => it.target === target);
    const rules = own.filter(canRefuse);
    const watches = own.filter((it) => it.kind === "watch");
    if (rules.length > 0) {
      const lift = (tasks: readonly Task[]) => this.#lift(tasks, rules);
      write = liftingAfterRefusal(write, rules, this.#mode === "update", lift);
    }
    if (watches.length === 0) return write;
    return wideningFirst(write, watches, (it) => this.#outgrow(target, it));
  }

  /** Lifts some of `all` waiting rules of a table. */
  async #lift(tasks: readonly Task[], all: readonly Task[]): Promise<void> {
    await this.#loosenLate(() => tasks);
    if (all.every((it) => it.kind !== "lift" || this.#isLifted(it))) {
      all[0]!.target.source.skippingKey = undefined;
    }
  }

  /** The keys of all tables widen together, because MySQL wants one type at both ends of a foreign key. */
  #outgrow(grown: Target, columns: readonly string[]): Promise<void> {
    return this.#loosenLate((tables, editor) => {
      const growsKey = tables.some(({ target, found }) =>
        target === grown && keyColumns(found).some((it) => columns.includes(it))
      );
      return tables.flatMap(({ target, wanted, found }) => {
        const outgrown = [
          ...target === grown ? columns : [],
          ...growsKey && tables.length > 1 ? keyColumns(found) : [],
        ];
        if (outgrown.length === 0) return [];
        return stepsBefore(wanted, found, editor, outgrown)
          .filter((it) => !isWaiting(it)).map((step) => ({ ...step, target }));
      });
    });
  }

  /** One change runs at a time, because MySQL's statement for a rule repeats the type that was read before. */
  #loosenLate(
    tasksOf: (
      tables: readonly OwnTable[],
      editor: TableEditor,
    ) => readonly Task[],
  ): Promise<void> {
    const change = this.#lateChanges.then(async () => {
      await using builder = await this.#open();
      const { editor } = builder;
      const tables = await this.#read(editor);
      await this.#loosen(editor, tables, tasksOf(tables, editor));
    });
    this.#lateChanges = change.catch(() => {});
    return change;
  }

  /** After the rows. It has its own connection, because a failure can close that. */
  async tighten(add: AddRules): Promise<void> {
    await using builder = await this.#open();
    const reason = await this.#tighten(builder, add).catch(asRefusal);
    this.#isPostponed ||= !!reason;
    if (reason) {
      this.#log.warn(
        "The rows have arrived, but changes to the definitions must wait for a later run",
        { reason },
        leftOut,
      );
    }
    this.#notes.report();
  }

  /** Foreign keys come last, because they need the indexes of their parents. */
  async #tighten(builder: Builder, add: AddRules): Promise<undefined> {
    const { editor } = builder;
    const oldForms = [...this.#waiting].filter((it) => it.kind === "drop");
    if (oldForms.length > 0) {
      await this.#loosen(editor, await this.#read(editor), oldForms);
    }
    const tables = (await this.#read(editor)).filter(({ target }) =>
      !target.source.created
    );
    await save(editor, tables, "during");
    const tasks = tables.flatMap(({ target, wanted, found }) =>
      stepsAfter(wanted, found).map((step) => ({ ...step, target }))
    ).filter((task) => task.kind !== "add" || !this.#isLifted(task));
    for (const task of tasks) await this.#perform(editor, task);
    const adds = tasks.filter((it) => it.kind === "add");
    const known = new Set(
      adds.flatMap((it) => it.wasRefused && it.part.rule || []),
    );
    for (const ofKeys of [false, true]) {
      const isDue = ({ part }: { part: TablePart }) =>
        (part.kind === "foreign key") === ofKeys;
      await this.#restore(builder, [...this.#lifted].filter(isDue));
      for (
        const [target, own] of Map.groupBy(
          adds.filter(isDue),
          (it) => it.target,
        )
      ) {
        const added = await add(
          builder,
          target,
          own.flatMap(({ part }) => part.rule ?? []),
          known,
        );
        for (const task of own) {
          if (added.includes(task.part.rule!)) this.#notes.add("added", task);
        }
      }
    }
  }

  /** The last step of a run, also for the tables that it has created. */
  async record({ editor }: Builder): Promise<void> {
    const when = this.#isPostponed ? "during" : "end";
    await save(editor, await this.#read(editor), when);
  }

  /** Gives back what a failed run has lifted. If that fails too, the next run of these tables does it. */
  async close(): Promise<void> {
    await this.#lateChanges;
    if (this.#lifted.size === 0) return this.#notes.report();
    try {
      await using builder = await this.#open();
      await this.#restore(builder, [...this.#lifted]);
    } catch {
      for (const task of this.#lifted) this.#notes.add("missing", task);
    }
    this.#notes.report();
  }

  async #read(editor: TableEditor): Promise<readonly OwnTable[]> {
    const { create, infer_types } = this.#tables[0]!;
    if (!create || !infer_types) return [];
    const all = (await editor.read(this.#targets)).map((found, n) => (
      { found, target: this.#targets[n]!, options: this.#tables[n]! }
    ));
    const tables: OwnTable[] = [];
    for (const table of all) {
      const { found, target } = table;
      const { created } = target.source;
      if (!found || !created && !isOwnTable(found)) continue;
      const declared = created ? [] : await editor.declare(target, found);
      const wanted = wantedTable(
        table,
        all,
        this.#mode,
        declared,
        editor.choose,
      );
      if (isMadeFromValues(wanted, found, editor)) continue;
      target.source.isFollowed = true;
      const pairing = pairingOf(wanted, found);
      target.source.lostColumns = pairing.columns
        .filter((it) => pairing.isOrigin && !it.wanted).map((it) =>
          it.found.name
        );
      target.source.keptTypes = pairing.columns
        .filter((it) => keepsType(it, pairing)).map((it) => it.found.name);
      tables.push({ target, found, wanted });
    }
    return tables;
  }

  async #perform(editor: TableEditor, task: Task): Promise<void> {
    const { target } = task;
    switch (task.kind) {
      case "drop": {
        const reason = await drop(editor, task).catch(asRefusal);
        return this.#notes.add(reason ? "stuck" : "dropped", task, reason);
      }
      case "drop column": {
        const reason = await editor.dropColumn(target.table, task.column.name);
        const kept = reason === hasValues ? "stuck" : "emptied";
        return this.#notes.add(reason ? kept : "dropped", task, reason);
      }
      case "watch":
        return;
      case "lift":
        if (this.#lifted.has(task)) return;
        if (!await drop(editor, task).catch(asRefusal)) {
          this.#lifted.add(task);
        }
        return;
      case "retype": {
        const reason = await this.#retype(editor, task);
        if (reason) this.#notes.add("type", task, reason);
        return;
      }
      case "add": {
        if (task.part.kind !== "primary key") return;
        const reason = await editor.addPrimaryKey(
          target.table,
          task.part.columns,
        );
        if (!reason) this.#notes.add("added", task);
        else if (!task.wasRefused) this.#notes.add("key", task, reason);
        return;
      }
      case "renamed":
      case "keep unknown":
      case "keep key":
        return this.#notes.add(task.kind, task);
      default:
        return task satisfies never;
    }
  }

  /** If the type cannot change, the rows still come, unless the old type could change them. */
  async #widen(
    editor: TableEditor,
    task: Task & { kind: "retype" },
  ): Promise<void> {
    let isLocked = false;
    const reason = await this.#retype(editor, task).catch((error) => {
      isLocked = true;
      return asRefusal(error);
    });
    if (!reason) return;
    if (task.isRequired) {
      throw oldTypeError(task, reason, isLocked, this.#mode === "append");
    }
    this.#isPostponed = true;
    this.#notes.add("type", task, reason);
  }

  async #retype(
    editor: TableEditor,
    task: Task & { kind: "retype" },
  ): Promise<Refused> {
    const { target: { table }, column, types } = task;
    let reason;
    for (const type of types) {
      const isSame = type.sql === column.type;
      if (column.comment.includes(copiedComment(type.sql))) return;
      if (isSame && type.chosen && column.mark !== "copied") return;
      reason = await editor.retype(table, column, type);
      if (reason) continue;
      if (!isSame) {
        reportFollowed(this.#log, table, { name: column.name, sql: type.sql });
      }
      return;
    }
    return reason;
  }

  async #restore(
    builder: Builder,
    tasks: readonly Task<LiftStep>[],
  ): Promise<void> {
    const { editor } = builder;
    for (const task of tasks.toSorted((a, b) => rankOf(b) - rankOf(a))) {
      const { target, part: { kind, columns, rule } } = task;
      const reason = kind === "primary key"
        ? await editor.addPrimaryKey(target.table, columns)
        : rule
        ? await builder.add(target, [rule])
        : "the source lacks it";
      this.#lifted.delete(task);
      if (reason) this.#notes.add("broken", task, reason);
      // A default can come back in another spelling, which only `record` notes.
      else if (kind !== "default") await noteDue(editor, task, false);
    }
  }

  #isLifted({ target, part }: Task<{ part: TablePart }>): boolean {
    return this.#lifted.values().some((it) =>
      it.target === target && placeOf(it.part) === placeOf(part)
    );
  }
}

async function save(
  editor: TableEditor,
  tables: readonly OwnTable[],
  when: "during" | "end",
): Promise<void> {
  const changed = new Map<string, string>();
  for (const { wanted, found } of tables) {
    const text = nextInventory(wanted, found, when);
    if (text && !found.comment.includes(text)) changed.set(found.name, text);
  }
  if (changed.size > 0) await editor.save(changed).catch(asRefusal);
}

/** The note comes first, so that after a kill, the next run does not take the drop for the user's. */
async function drop(
  editor: TableEditor,
  task: Task<{ part: TablePart }>,
): Promise<Refused> {
  await noteDue(editor, task, true);
  return await editor.drop(task.target, task.part);
}

async function noteDue(
  editor: TableEditor,
  { target, part }: Task<{ part: TablePart }>,
  isDue: boolean,
): Promise<void> {
  const [found] = await editor.read([target]);
  const text = found && inventoryWithDue(found, part, isDue);
  if (text) await editor.save(new Map([[found.name, text]]));
}

/** A reader can hold a lock for hours, and the rows need not wait for it. The next run tries the change again. */
function asRefusal(error: unknown): string {
  if (hasCode(error, Code.Unavailable)) return messageOf(error);
  throw error;
}
