/**
 * Follows a query with a cursor whose result gets a column, as `select *` does after a migration.
 *
 *   the rows before the cursor   the sinks             so
 *   have NULL in the column      any                   the source goes on, because they lack nothing
 *   have values                  all update rows       the source starts at the first row
 *   have values                  some add records      the source goes on, because these would get each row twice
 */
import { endLeftOutData } from "../../../../base/left_out_data.ts";
import type { StageContext } from "../../contract/contract.ts";
import { digest } from "../../contract/digest.ts";
import { hostedName } from "../../../../core/cluster/state/pipeline_outline.ts";
import type { QuerySession } from "./dialect.ts";
import type { QueryOptions } from "./options.ts";
import { firstPosition, type Position, positionIn } from "./position.ts";

/** In the memory of the stage: the names of the result's columns, as JSON. */
const columnsName = "columns";

export class NewColumns {
  readonly #options: QueryOptions;
  readonly #stage: StageContext;
  /** The text under `columnsName`. */
  #known: string | undefined;

  constructor(options: QueryOptions, stage: StageContext) {
    this.#options = options;
    this.#stage = stage;
  }

  /** The start of the next pass. `stored` is the cursor that the cluster had when the read began. */
  async follow(
    session: QuerySession,
    names: readonly string[],
    from: Position,
    stored: string | undefined,
  ): Promise<Position> {
    const { memory, log, sinksBehind } = this.#stage;
    const text = JSON.stringify(names);
    // The cluster can have stored left-out data of this kind.
    if (from.floor === undefined) endLeftOutData(log, "new_query_columns");
    this.#known ??= await memory?.load(columnsName);
    if (text === this.#known) return from;
    const refilled = digest([text]);
    // Until a cursor of the new start is stored, a crash must find the columns again.
    if (
      from.refilled === refilled && positionIn(stored)?.refilled !== refilled
    ) {
      return from;
    }
    const known: string[] = JSON.parse(this.#known ?? text);
    const added = names.filter((name) => !known.includes(name));
    if (
      from.refilled !== refilled &&
      await hasEarlierValues(session, this.#options.cursor!, from, added)
    ) {
      const details = { columns: added.join(", ") };
      const sinks = await sinksBehind?.();
      if (sinks?.updateRows) {
        log.info(
          "Query has new columns: the source starts at the first row",
          details,
        );
        return { ...firstPosition(from.source), sent: from.sent, refilled };
      }
      log.warn(this.#warning(sinks?.resetSuffix), details);
    }
    await memory?.save(columnsName, text);
    this.#known = text;
    return from;
  }

  #warning(suffix = ""): string {
    const { run, pipelineId, stageId } = this.#stage;
    const step = run
      ? "run the pipeline once without --data-dir"
      : `conveyor offsets reset ${
        hostedName(pipelineId, stageId + suffix)
      } --to earliest --yes`;
    return `Query has new columns, which the records of earlier rows lack. To send all rows again: ${step}`;
  }
}

async function hasEarlierValues(
  session: QuerySession,
  cursor: string,
  { floor }: Position,
  added: readonly string[],
): Promise<boolean> {
  if (floor === undefined || added.length === 0) return false;
  const tests = added.map((name) => `${session.column(name)} is not null`);
  const below = `${session.column(cursor)} < ${session.literal(floor)}`;
  const clauses = `where ${below} and (${tests.join(" or ")}) limit 1`;
  return Boolean(await session.value("1", clauses));
}
