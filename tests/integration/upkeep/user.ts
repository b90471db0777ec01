/** A user of a nightly copy, who edits the table "orders" at the target, reads it, and loads other sources into it. */
import { assertEquals } from "@std/assert";
import { copy, type CopyOptions } from "../../../mod.ts";
import type { Site } from "./sites.ts";

export const userSchema = `create table shops (id int primary key);
  create table orders (id serial primary key, shop int not null references shops on update cascade,
    ref varchar(9) not null, mail varchar(9) not null, qty smallint default 1, tax smallint default 1);
  create unique index refs on orders (ref desc); create index mails on orders (mail);
  insert into shops values (1); insert into orders values (1, 1, 'r1', 'm');
  create schema other; create table other.late (like orders, primary key (id), unique (mail));
  create view other.recent as select * from other.late`;

/** Gives each row a new id, so that an append has only new rows. */
export const newOrders =
  "update shops set id = id + 1; update orders set id = id + 1, ref = 'r' || id + 1";

export class User {
  readonly #from: Site;
  readonly #to: Site;
  #shape: readonly string[] | undefined;

  constructor(from: Site, to: Site) {
    this.#from = from;
    this.#to = to;
  }

  /** Fails if a run has changed the table since the day before. */
  async spendDay(day: number): Promise<void> {
    const to = this.#to;
    this.#shape ??= await to.shape("orders");
    if (day % 3 === 0) await this.#load(day);
    assertEquals(await to.shape("orders"), this.#shape);
    const edit = editsAt(to)[day];
    if (edit) await to.query(edit);
    this.#shape = await to.shape("orders");
  }

  /** A run that asks for a lock waits for the report, and warns. */
  async #load(day: number): Promise<void> {
    const id = 1_000 + day;
    await this.#from.query(
      `truncate other.late; insert into other.late select ${id}, id, 'r${id}', 'm${id}' from shops`,
    );
    await using _report = await this.#to.report?.(["orders", "shops"]);
    const table = day < 5 ? "other.recent" : "other.late";
    const mode: CopyOptions = day % 2 ? { append: true } : { key: "id" };
    const { warnings } = await copy(this.#from.url, this.#to.url, {
      table,
      into: "orders",
      ...mode,
    });
    assertEquals(warnings, []);
    const [row] = await this.#to.query(
      `select ref from orders where id = ${id}`,
    );
    assertEquals(row?.ref, `r${id}`);
  }
}

function editsAt({ url }: Site): readonly string[] {
  const index = "create index mine on orders (qty, id)";
  if (url.endsWith(".db")) return [index, "drop index mails"];
  const isMySql = url.startsWith("mysql");
  return [
    index,
    isMySql ? "drop index mails on orders" : "drop index mails",
    "alter table orders alter qty set default 7",
    isMySql
      ? "alter table orders modify mail text"
      : "alter table orders alter mail drop not null, alter mail type text",
    "alter table orders alter tax drop default",
    "alter table orders alter qty drop default",
  ];
}
