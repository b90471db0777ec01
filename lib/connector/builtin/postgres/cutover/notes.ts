/** What the target remembers between the runs of `cutover`, and what its ledger says about the mirror. */
import { rowNumberName } from "../../../../data/table_change.ts";
import type { MirrorLedger, Note } from "../../../move.ts";
import { hasTable } from "../mirror/ledger_tables.ts";
import type { TargetSide } from "./target_side.ts";

/** The stored form. Later versions must read it. */
const tableSql = `
  create table if not exists conveyor.cutover_notes (
    mirror text, name text, note text not null, primary key (mirror, name)
  )`;

export class Notes {
  readonly #target: TargetSide;

  constructor(target: TargetSide) {
    this.#target = target;
  }

  async note(name: string): Promise<string | undefined> {
    const target = this.#target, { sql, mirror } = target;
    if (!await target.answer(hasTable(sql, "conveyor.cutover_notes"))) return;
    const [row] = await target.answer(sql`
      select note from conveyor.cutover_notes where mirror = ${mirror} and name = ${name}`);
    return row?.note;
  }

  async keepNote({ name, text }: Note): Promise<void> {
    const target = this.#target, { sql, mirror } = target;
    await target.answer(sql.unsafe(tableSql));
    await target.answer(sql`
      insert into conveyor.cutover_notes values (${mirror}, ${name}, ${text})
      on conflict (mirror, name) do update set note = excluded.note`);
  }

  /** A new column has a new number, also if it takes the name of a dropped one. */
  async ledger(): Promise<MirrorLedger> {
    const target = this.#target, { sql, mirror } = target;
    const [row] = await target.answer(sql<MirrorLedger[]>`
      select
        (select coalesce(max(position), '') from conveyor.mirrors where mirror = ${mirror}) as position,
        coalesce(json_object_agg(name, concat_ws(' ', origin, since, lost_changes)), '{}') as copies,
        coalesce(json_object_agg(name, c.oid || (
          select md5(string_agg(concat_ws(' ', attnum, attname, atttypid, atttypmod), ',' order by attnum))
          from pg_attribute where attrelid = c.oid and not attisdropped
        )), '{}') as shapes
      from conveyor.mirror_tables join pg_class c on c.oid = to_regclass(target),
        concat(relnamespace::regnamespace, '.', relname) as name
      where mirror = ${mirror}
        and not exists(select from pg_attribute where attrelid = c.oid and attname = ${rowNumberName})`);
    return row!;
  }
}
