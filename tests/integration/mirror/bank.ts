/**
 * Two tables that agree after each commit: the balance of an account is the sum of its entries. A reader of the
 * target checks that all the time.
 */
import { assert, assertEquals } from "@std/assert";
import { pause } from "../../../lib/base/pause.ts";
import type { Random } from "../../../lib/base/random.ts";
import type { Target } from "./targets.ts";

const accounts = 20, readPauseMs = 15;

export class Bank {
  #entries = 0;
  readonly #balances: number[] = Array(accounts).fill(0);

  /** With `cascades`, a foreign key deletes the entries of an account. */
  constructor(
    readonly dialect: "postgres" | "mysql",
    readonly random: Random,
    readonly cascades: boolean,
  ) {}

  get schema(): string {
    return this.dialect === "postgres" ? "public" : "shop";
  }

  /** The sum of all balances, if all transactions have run in their order. */
  get total(): number {
    return this.#balances.reduce((a, b) => a + b);
  }

  /** The tables begin empty, so their first copy shows no torn state either. */
  get tablesSql(): string {
    const key =
      ", foreign key (account) references accounts (id) on delete cascade";
    return `create table accounts (id int primary key, balance int not null);
      create table entries (id int primary key, account int not null, amount int not null${
        this.cascades ? key : ""
      })`;
  }

  /** Books a few entries, or up to `entriesMax`, or closes an account. Its first statement locks the account. */
  transaction(entriesMax: number, ...more: string[]): string {
    const below = (end: number) => Math.floor(this.random() * end);
    const account = below(accounts), amount = 1 + below(9);
    const count = 1 + below(below(8) === 0 ? entriesMax : 4);
    const onConflict = this.dialect === "postgres"
      ? "on conflict (id) do update set"
      : "on duplicate key update";
    const rows = Array.from(
      { length: count },
      () => `(${this.#entries++}, ${account}, ${amount})`,
    );
    const closes = below(6) === 0, balances = this.#balances;
    balances[account] = closes ? 0 : balances[account]! + count * amount;
    const statements = [
      `insert into accounts values (${account}, ${count * amount})
        ${onConflict} balance = accounts.balance + ${count * amount}`,
      ...!closes ? [`insert into entries values ${rows}`] : [
        `delete from accounts where id = ${account}`,
        ...this.cascades
          ? []
          : [`delete from entries where account = ${account}`],
      ],
      ...more,
    ];
    return this.dialect === "postgres"
      ? statements.join(";")
      : ["begin", ...statements, "commit"].join(";");
  }
}

export class Auditor implements AsyncDisposable {
  readonly #states = new Set<string>();
  readonly #torn = new Set<string>();
  readonly #closing = new AbortController();
  readonly #reading: Promise<void>;

  /** While `isExcused`, the tables may be in the middle of a copy. */
  constructor(
    target: Pick<Target, "firstRow">,
    { schema }: Pick<Bank, "schema">,
    isExcused = (): boolean => false,
  ) {
    const query =
      `select count(case when total <> 0 then 1 end), sum(size), sum(abs(total)) from (
        select sum(amount) as total, count(*) as size from (
          select id as account, -balance as amount from ${schema}.accounts
          union all select account, amount from ${schema}.entries
        ) bookings group by account) totals`;
    const { signal } = this.#closing;
    this.#reading = (async () => {
      while (!signal.aborted) {
        const wasExcused = isExcused();
        // The target can be down, or still lack the tables.
        const row = await target.firstRow!(query).catch(() => undefined);
        if (row && !wasExcused && !isExcused()) {
          (Number(row[0]) > 0 ? this.#torn : this.#states).add(`${row}`);
        }
        await pause(readPauseMs, signal);
      }
    })();
  }

  /** Returns the number of states that the reader has seen. */
  assertWhole(): number {
    assertEquals([...this.#torn], [], "wrong accounts, rows, difference");
    assert(this.#states.size > 1, "the reader has seen no change");
    return this.#states.size;
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    return this.#reading;
  }
}
