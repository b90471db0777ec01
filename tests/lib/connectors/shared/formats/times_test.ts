import { assertEquals } from "@std/assert";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import { ByteWriter } from "../../../../../lib/core/records/byte_writer.ts";
import {
  timeOf,
  writeTime,
} from "../../../../../lib/connectors/shared/formats/times.ts";

const type = { form: "instant", digits: 3 } as const;
const dayMs = 86_400_000;

Deno.test("writeTime() and timeOf() agree with Date in the years 0 to 9999", () => {
  const random = seededRandom(1), out = new ByteWriter();
  for (let year = 0; year <= 9_999; year += year < 2_401 ? 1 : 131) {
    const march = Date.parse(`${`${year}`.padStart(4, "0")}-03-01T00:00:00Z`);
    for (const ms of [-59 * dayMs, -1, 0, Math.floor(random() * 306 * dayMs)]) {
      const text = new Date(march + ms).toISOString();
      out.length = 0;
      writeTime(out, march + ms, type);
      assertEquals(new TextDecoder().decode(out.written), `"${text}"`);
      assertEquals(timeOf(text, type), BigInt(march + ms));
    }
  }
});

Deno.test("timeOf() applies the zone", () => {
  assertEquals(timeOf("1970-01-01 01:30:00.5000+01:30", type), 500n);
  assertEquals(timeOf("1969-12-31T23:00-01", type), 0n);
});
