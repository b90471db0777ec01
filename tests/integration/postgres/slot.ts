/** Opens the driver of the `postgres` source on a test server, without a router. */
import { postgresSource } from "../../../lib/connectors/postgres/definition.ts";
import { driver } from "../../../lib/connectors/postgres/source.ts";
import type {
  Reader,
  StageContext,
} from "../../../lib/connectors/shared/contract/contract.ts";
import type { CursorRecord } from "../../../lib/sdk/cursors/cursor_record.ts";
import { optionsOf, Reading } from "../../fixtures/drivers/direct_stage.ts";
import { until } from "../../fixtures/time/until.ts";
import type { PostgresServer } from "../../fixtures/servers/postgres.ts";

export interface OpenSource extends AsyncDisposable {
  readonly reader: Reader;
  /** Starts a read when no slot of the server has a reader. */
  read(cursor?: string): Promise<Reading>;
  take(count: number, cursor?: string): Promise<CursorRecord[]>;
}

/** A source whose slot exists. Disposing of it removes the slot. */
export async function openSource(
  server: PostgresServer,
  stage: StageContext,
  given: object,
): Promise<OpenSource> {
  const options = optionsOf(postgresSource, { url: server.url, ...given });
  const reader = await driver.open(options, stage) as Reader;
  const read = async (cursor?: string) => {
    await untilNoReader(server);
    return new Reading(reader, cursor);
  };
  await using first = await read();
  await first.next();
  return {
    reader,
    read,
    take: async (count, cursor) => {
      await using reading = await read(cursor);
      return await reading.take(count);
    },
    [Symbol.asyncDispose]: async () => {
      await reader.close?.();
      await driver.remove!(options, stage);
    },
  };
}

export function untilNoReader({ sql }: PostgresServer): Promise<void> {
  return until(async () =>
    (await sql`select from pg_replication_slots where active and slot_type = 'logical'`)
      .length === 0
  );
}
