import { assertEquals } from "@std/assert";
import { timeIn } from "../../../../../lib/connectors/shared/column_types/time_text.ts";
import { json } from "../../../../fixtures/table/values.ts";

function formOf(text: string): string | undefined {
  const [bytes, start, end] = json(text);
  return timeIn(bytes, start, end)?.form;
}

Deno.test("timeIn() takes exactly the days of the calendar", () => {
  const two = (number: number): string => `${number}`.padStart(2, "0");
  for (const year of [1900, 2000, 2023, 2024]) {
    for (let month = 0; month <= 13; month++) {
      for (let day = 0; day <= 32; day++) {
        const text = `${year}-${two(month)}-${two(day)}`;
        const date = new Date(Date.UTC(year, month - 1, day));
        const exists = date.toJSON().startsWith(text);
        assertEquals(formOf(text), exists ? "date" : undefined, text);
      }
    }
  }
});

Deno.test("timeIn() takes no half of a part", () => {
  const text = "2024-01-02T03:04:05.6+07:00";
  const whole = [...text].map((_, at) => at + 1)
    .filter((end) => formOf(text.slice(0, end)));
  assertEquals(whole, [10, 16, 19, 21, 24, 27]);
});
