import { assertEquals } from "@std/assert";
import { setIngestionTime } from "../../proto/ingestion_time.ts";
import { RecordView } from "../../proto/record_view.ts";
import {
  type Fields,
  recordMessage,
} from "../fixtures/wire/record_messages.ts";

Deno.test("setIngestionTime() leaves one time in a record, wherever it had its own", () => {
  const id = { id: { sourceId: "shop", sequenceNumber: 1 } };
  const rest = { metadata: { city: "Bern" } };
  const old = { ingestionTime: { seconds: 7, nanos: 8 } };
  const layouts: Fields[][] = [
    [id, rest],
    [id, rest, old],
    [id, old, rest],
    [old, id, old, rest, old],
  ];
  for (const parts of layouts) {
    const record = parts.flatMap((part) => [...recordMessage.encode(part)]);
    // Records near the end of a buffer are read in another way.
    for (const padding of [0, 64]) {
      const bytes = Uint8Array.from([...record, ...new Uint8Array(padding)]);
      const decoded = () =>
        recordMessage.decode(bytes.subarray(0, record.length));
      const before = decoded();
      const view = new RecordView().reset(bytes).addRecord(0, record.length);
      setIngestionTime(view, 5_001);
      const ingestionTime = { seconds: 5, nanos: 1_000_000 };
      assertEquals(
        view.record(0),
        recordMessage.encode({ ...id, ...rest, ingestionTime }),
      );
      assertEquals(decoded(), before);
    }
  }
});
