/** Checks, creates and removes the replication slot of a source. */
import { abortable } from "../../../base/abortable.ts";
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import type {
  StageContext,
  StageName,
} from "../../shared/contract/contract.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { misfit, type Sql, textParameter, withDatabase } from "../database.ts";
import { slotOf, type SourceOptions, unusedSlotAdvice } from "../definition.ts";
import { postgresStatementTimeoutMs } from "../limits.ts";
import { lsnOf } from "./position.ts";
import {
  planPublication,
  publicationNamed,
  type PublicationPlan,
} from "./publication.ts";
import type { PublicationKeeper } from "./publication_keeper.ts";
import {
  claimSlot,
  otherOwner,
  refuseOtherOwner,
  releaseSlot,
} from "./slot_owner.ts";

/** Time for which a starting source waits until its slot is free, and the pause between two looks. Then it tries again later. */
const postgresSlotWaitMs = 3_000;
const postgresSlotLookMs = 200;

export interface Inspection {
  readonly slot: Slot | undefined;
  readonly plan: PublicationPlan;
  readonly encoding: string;
  /** True if the server can copy slots to its standbys. */
  readonly offersFailover: boolean;
  /**
   * True if the slot is a failover slot, or will be created as one. An existing slot is not changed,
   * because a failover slot sends nothing while a standby of `synchronized_standby_slots` is down.
   */
  readonly getsFailover: boolean;
}

interface Slot {
  readonly fits: boolean;
  readonly isLost: boolean;
  readonly hasFailover: boolean;
  readonly readerPid: number | null;
  readonly confirmed: string;
}

export interface PreparedSlot {
  readonly isNew: boolean;
  /** True if the server has removed WAL that the slot needs. */
  readonly isLost: boolean;
  /** The server no longer sends transactions that committed before this LSN. */
  readonly confirmedLsn: bigint;
  readonly encoding: string;
}

/** Throws FailedPrecondition if the source cannot work. Changes nothing. */
export async function inspect(
  sql: Sql,
  options: SourceOptions,
  stage: StageName,
): Promise<Inspection> {
  const name = slotOf(options, stage);
  const [[server], [slot]] = await sql.batch([
    sql`select current_setting('wal_level') as level, current_setting('server_encoding') as encoding,
      current_setting('server_version_num')::int >= 170000
        and not pg_is_in_recovery() as "offersFailover"`,
    sql<
      Slot[]
    >`select database = current_database() and plugin = 'pgoutput' as fits,
      wal_status = 'lost' as "isLost", to_jsonb(s) ->> 'failover' = 'true' as "hasFailover",
      active_pid as "readerPid", confirmed_flush_lsn::text as confirmed
    from pg_replication_slots s where slot_name = ${textParameter(sql, name)}`,
  ]);
  const { level, encoding, offersFailover } = server!;
  if (level !== "logical") {
    throw misfit(
      `Cannot read changes: wal_level must be "logical", found ${
        quote(level)
      }. Run "ALTER SYSTEM SET wal_level = logical", and restart the server`,
    );
  }
  if (slot && !slot.fits) {
    throw misfit(
      `Cannot use replication slot "${name}": it belongs to another database or plugin. Check the database in "url". Only for a new source, set another "slot"`,
    );
  }
  await refuseOtherOwner(sql, name, stage.pipelineId);
  const plan = await planPublication(sql, options, name, slot !== undefined);
  if (plan.refusals.length > 0 && !plan.mayGoOn) {
    throw misfit(plan.refusals[0]!);
  }
  const getsFailover = offersFailover && (!slot || slot.hasFailover);
  return { slot, plan, encoding, offersFailover, getsFailover };
}

/** Creates what is missing. The publication comes first, because it must be older than the slot. */
export function prepareSlot(
  options: SourceOptions,
  stage: StageContext,
  keeper: PublicationKeeper,
  signal: AbortSignal,
): Promise<PreparedSlot> {
  const name = slotOf(options, stage);
  const prepare = async (sql: Sql): Promise<PreparedSlot> => {
    await untilFree(sql, name, signal);
    const { slot, plan, encoding, getsFailover } = await inspect(
      sql,
      options,
      stage,
    );
    // The publication must not change under another reader.
    if (slot?.readerPid) {
      throw new ConveyorError(
        Code.Unavailable,
        `Cannot use replication slot "${name}": it is active for PID ${slot.readerPid}. ` +
          "The source goes on when that reader has ended. If it is another stage or program, stop it",
      );
    }
    if (options.slot) await claimSlot(sql, name, stage.pipelineId);
    await keeper.follow(sql, plan, slot !== undefined);
    const lsn = slot?.confirmed ?? await createSlot(sql, name, getsFailover);
    if (!slot) stage.log.info("Replication slot created", { slot: name, lsn });
    return {
      isNew: !slot,
      isLost: slot?.isLost === true,
      confirmedLsn: lsnOf(lsn),
      encoding,
    };
  };
  return withDatabase(options, (sql) => abortable(prepare(sql), signal), {
    statement_timeout: `${postgresStatementTimeoutMs}`,
  });
}

/** The last reader can be a router that has vanished. The server soon ends its session. */
async function untilFree(
  sql: Sql,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  const endMs = systemClock.monotonicMs() + postgresSlotWaitMs;
  while (systemClock.monotonicMs() < endMs && !signal.aborted) {
    const [isActive] =
      await sql`select from pg_replication_slots where slot_name = ${
        textParameter(sql, name)
      } and active`;
    if (!isActive) return;
    await pause(postgresSlotLookMs, signal);
  }
}

export function hasSlot(
  options: SourceOptions,
  stage: StageName,
): Promise<boolean> {
  const name = slotOf(options, stage);
  return withDatabase(
    options,
    async (sql) =>
      (await sql`select from pg_replication_slots where slot_name = ${
        textParameter(sql, name)
      }`)
        .length > 0,
  );
}

/** Does nothing if the slot is gone or usable, because an operator may have replaced it. */
export async function dropLostSlot(
  options: SourceOptions,
  stage: StageName,
): Promise<void> {
  const name = slotOf(options, stage);
  await withDatabase(options, (sql) => sql`
    select pg_drop_replication_slot(slot_name) from pg_replication_slots
    where slot_name = ${textParameter(sql, name)} and wal_status = 'lost'`);
}

const queryCanceled = "57014";

/** Returns the LSN from which the slot keeps changes. */
async function createSlot(
  sql: Sql,
  name: string,
  hasFailover: boolean,
): Promise<string> {
  const slot = textParameter(sql, name);
  const creating = hasFailover
    ? sql`select lsn::text from pg_create_logical_replication_slot(${slot}, 'pgoutput', failover => true)`
    : sql`select lsn::text from pg_create_logical_replication_slot(${slot}, 'pgoutput')`;
  const [created] = await creating.catch((error) => {
    throw error.code !== queryCanceled ? error : misfit(
      `Cannot create replication slot "${name}" until the open transactions of the server have ended`,
    );
  });
  return created!.lsn;
}

/**
 * Drops the slot if the source named or created it, and returns a warning if the slot stays. Waits
 * until no router reads the slot. If a reader were cut off, it would create the slot again.
 */
export function removeSlot(
  options: SourceOptions,
  stage: StageName,
): Promise<string | undefined> {
  const slot = slotOf(options, stage);
  return withDatabase(options, async (sql) => {
    // An operator may have stopped the application's writes with this setting.
    await sql`set default_transaction_read_only = off`;
    const owner = await otherOwner(sql, slot, stage.pipelineId);
    if (owner !== undefined) {
      return `Replication slot "${slot}" stays, because it belongs to another pipeline`;
    }
    const [found] = await sql`
      select from pg_replication_slots
      where slot_name = ${
        textParameter(sql, slot)
      } and database = current_database() and plugin = 'pgoutput'`;
    // A slot cannot have a mark. But a source creates its publication only if there is no slot yet.
    const isMarked = (await publicationNamed(sql, slot))[0]?.isOwn;
    if (found && options.slot !== undefined && !isMarked) {
      await releaseSlot(sql, slot);
      return `Replication slot "${slot}" stays, because "slot" names it. ` +
        unusedSlotAdvice(slot);
    }
    if (found) {
      await withDatabase(
        options,
        (sender) =>
          sender.unsafe(`DROP_REPLICATION_SLOT ${identifier(slot)} WAIT`),
        { replication: "database" },
      );
    }
    if (isMarked) {
      await sql.unsafe(`drop publication if exists ${identifier(slot)}`);
    }
    await releaseSlot(sql, slot);
  });
}
