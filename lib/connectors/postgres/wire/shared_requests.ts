/** Lets the batches of one turn of the event loop share a round trip. */
import { nextTurn } from "../../../base/pause.ts";
import type { Sql } from "../database.ts";

/** Changes the client. Each batch stays a transaction of its own, so it keeps no locks of others. But all fail together. */
export function sharingRequests(sql: Sql): Sql {
  const { batch } = sql, waiting: ReturnType<Sql["unsafe"]>[] = [];
  let answers: Promise<readonly unknown[]> | undefined;
  const send = (): Promise<readonly unknown[]> => {
    answers = undefined;
    return batch(waiting.splice(0)).catch(async (error) => {
      await sql`rollback`.catch(() => {});
      throw error;
    });
  };
  return Object.assign(sql, {
    async batch(queries: typeof waiting) {
      const end = waiting.push(sql`begin`, ...queries, sql`commit`) - 1;
      const all = await (answers ??= nextTurn().then(send));
      return all.slice(end - queries.length, end);
    },
  });
}
