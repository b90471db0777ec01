import { assertEquals } from "@std/assert";
import { numberSpelling } from "../../../../../../lib/connectors/shared/formats/cells/number_spelling.ts";

Deno.test("numberSpelling() drops a unit and moves a sign, but joins no digits", () => {
  const read = numberSpelling({ thousands: ",", unit: "$", accounting: true })!;
  assertEquals(
    ["$ 1,234.5", "($5)", "$(5)", "5-", "−5", "1$5", "$5$", "1,23"].map(read),
    ["1234.5", "-5", "-5", "-5", "-5", "1$5", "$5$", "1,23"],
  );
});
