/** Gives each test of the buffer's drivers its own NATS server. */
import {
  type BufferOptions,
  bufferWriter,
} from "../../../lib/connectors/jetstream/definition.ts";
import { driver as readerDriver } from "../../../lib/connectors/jetstream/source.ts";
import type { CursorRecord } from "../../../lib/sdk/cursors/cursor_record.ts";
import { optionsOf } from "../../fixtures/drivers/direct_stage.ts";
import { openReader } from "../../fixtures/drivers/open_reader.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";

export function test(
  name: string,
  body: (server: NatsServer, options: BufferOptions) => Promise<void>,
): void {
  testOrSkip(natsMissing, name, async () => {
    await using server = await NatsServer.start("max_payload: 100000");
    const given = {
      servers: [server.address],
      stream: "orders",
      partitions: 1,
    };
    await body(server, optionsOf(bufferWriter, given));
  });
}

/** Reports the cursor as stored. A reader deletes the settled messages before it closes. */
export async function settle(
  options: BufferOptions,
  { cursor }: CursorRecord,
  partition = 0,
): Promise<void> {
  await using reader = await openReader(readerDriver, options);
  await reader.stored!(partition, cursor);
}
