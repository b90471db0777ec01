/**
 * Writes copied rows as their lines, on several connections. The ledger has their position already, so each part is a
 * transaction of its own, and no part waits for another.
 *
 *   connection A   BEGIN  COPY part 1 .......  fence  COMMIT
 *   connection B   BEGIN  COPY part 2 ..  a change has written row 4711  ROLLBACK  upsert of part 2  fence  COMMIT
 *   connection C   BEGIN  COPY part 3 ....  another router has written  ROLLBACK
 *
 * After the conflict of B, the next parts are upserts at once.
 */
import type { Block } from "../../../core/records/blocks/block.ts";
import type { MirrorSession } from "../../shared/mirror/session.ts";
import { Overtaken } from "../../shared/mirror/stops.ts";
import { partsOf } from "../../shared/sql/block_writes.ts";
import { connect, disconnect, type Sql } from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { FurtherConnections, leavesRoomSql } from "../further_connections.ts";
import { postgresCopyPauseBatches } from "../limits.ts";
import { connectionsOf } from "../pool.ts";
import { isRefusal } from "./alteration.ts";
import type { Ledger } from "./ledger.ts";
import type { TableStatements } from "./table_statements.ts";
import { uniqueViolation } from "./transactions.ts";

/** Bytes of lines for which a mirror uses one more connection to its target. */
const postgresMirrorPartBytesMin = 256 * 1024;

const deadlock = "40P01";

export class LineWrites {
  readonly #own: Sql;
  readonly #further: FurtherConnections<ReturnType<typeof openFurther>>;
  /** The number of next writes that use an upsert in place of COPY. */
  #upserts = 0;
  /** The number of next writes that go as records. */
  #pause = 0;

  constructor(own: Sql, options: SinkOptions, session: MirrorSession) {
    this.#own = own;
    this.#further = new FurtherConnections(
      connectionsOf(options) - 1,
      () => openFurther(options, session),
    );
  }

  /** False if the rows must come as records. Only these can tell why the server refuses one. */
  async write(
    ledger: Ledger,
    table: TableStatements,
    blocks: readonly Block[],
    timeoutMs: number,
  ): Promise<boolean> {
    if (!ledger.takesParts || !table.takesLines(blocks[0]!.shape)) return false;
    if (this.#pause-- > 0) return false;
    const further = this.#further, mayCopy = this.#upserts-- <= 0;
    const cut = (max: number) =>
      partsOf(blocks, max, postgresMirrorPartBytesMin);
    const writePart = async (sql: Sql, part: readonly Block[]) => {
      try {
        const copy = mayCopy && table.copyOfLines(part);
        if (copy) return await ledger.commitPart(sql, copy, timeoutMs);
      } catch (error) {
        if (!isRefusal(error) || error.code !== uniqueViolation) throw error;
        this.#upserts = postgresCopyPauseBatches;
      }
      await ledger.commitPart(sql, table.upsertOfLines(part), timeoutMs);
    };
    const wanted = table.showsOrder ? 0 : cut(1 + further.max).length - 1;
    return await further.use(wanted, async (others) => {
      const results = await Promise.allSettled(
        cut(1 + others.length)
          .map((part, n) => writePart(others[n - 1]?.sql ?? this.#own, part)),
      );
      for (const [n, result] of results.entries()) {
        if (result.status === "fulfilled") continue;
        const { reason } = result;
        if (reason instanceof Overtaken) throw reason;
        // Two parts can wait for each other's old unique values.
        if (isRefusal(reason) || reason.code === deadlock) {
          this.#pause = postgresCopyPauseBatches;
        } else if (n > 0) further.drop(others[n - 1]!);
        else throw reason;
      }
      return results.every(({ status }) => status === "fulfilled");
    });
  }

  close(): Promise<void> {
    return this.#further.close();
  }
}

function openFurther(options: SinkOptions, { pulse }: MirrorSession) {
  const sql = connect(options, {}, { pulse });
  return {
    sql,
    leavesRoom: async () => (await sql.unsafe(leavesRoomSql)).length > 0,
    close: () => disconnect(sql),
  };
}
