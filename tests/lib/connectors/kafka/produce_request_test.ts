import { assertEquals } from "@std/assert";
import type { BrokerConnection } from "../../../../lib/connectors/kafka/broker_connection.ts";
import {
  type Messages,
  produce,
  produceVersions,
} from "../../../../lib/connectors/kafka/produce_request.ts";
import { FieldWriter } from "../../../../lib/connectors/kafka/wire/fields.ts";

// A single broker gives the same answer for `acks` of 1 and -1.
Deno.test("produce() asks for the acks of all in-sync replicas, in each version", async () => {
  for (const api of produceVersions.apis) {
    let acks: number | undefined;
    const connection = {
      choose: () => api,
      begin: () => Object.assign(new FieldWriter(), { api }),
      // The field follows the id of the transaction, which is null.
      send: ({ out }: FieldWriter) =>
        acks = out.view.getInt16(api.isCompact ? 1 : 2),
    };
    await produce(connection as unknown as BrokerConnection, {
      options: { compression: "none" },
      waitMs: 0,
      messages: {} as Messages,
      chunks: [],
    });
    assertEquals(acks, -1, `version ${api.version}`);
  }
});
