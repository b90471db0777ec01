import { assertEquals } from "@std/assert";
import {
  formatRule,
  timeReader,
} from "../../../../../../lib/connectors/shared/formats/cells/time_format.ts";

Deno.test("timeReader() makes ISO 8601 of a text in its format", () => {
  const samples = [
    ["%d.%m.%Y", "date", "1.2.2024", "2024-02-01"],
    ["%d.%m.%Y", "date", "1/2/2024", undefined],
    ["%m/%d/%y", "date", "01/02/69", "1969-01-02"],
    ["%m/%d/%y", "date", "13/02/24", undefined],
    ["%Y%m%d", "date", "20240131", "2024-01-31"],
    ["%b %d (%Y) 100%%", "date", "SEP 1 (2000) 100%", "2000-09-01"],
    ["%Y年%m月%d日", "date", "2024年1月2日", "2024-01-02"],
    ["%I:%M %p", "clock", "12:05 AM", "00:05:00"],
    ["%I:%M %p", "clock", "12:05 pm", "12:05:00"],
    ["%d %B %Y %H:%M", "local", "2 March 2024 7:30", "2024-03-02T07:30:00"],
    [
      "%d/%b/%Y:%H:%M:%S.%f %z",
      "instant",
      "10/Oct/2000:13:55:36.25 -0700",
      "2000-10-10T13:55:36.25-0700",
    ],
  ] as const;
  for (const [format, form, text, expected] of samples) {
    assertEquals(formatRule(format, form), undefined);
    assertEquals(timeReader(format, form)(text), expected);
  }
});

Deno.test("formatRule() refuses a format that lacks a part, or would lose one", () => {
  const samples = [
    ["DD.MM.YYYY", "date", "must have %Y or %y"],
    [
      "%Y-%m-%d %H",
      "date",
      "must have only %Y %y %m %b %B %d and other characters",
    ],
    [
      "%Y-%m-%d%",
      "date",
      "must have only %Y %y %m %b %B %d and other characters",
    ],
    ["%Y-%m-%b-%d", "date", "must have each part once"],
    ["%I:%M", "clock", "must have %I and %p together"],
    ["%Y-%m-%d %H", "instant", "must have %z"],
  ] as const;
  for (const [format, form, rule] of samples) {
    assertEquals(formatRule(format, form), rule);
  }
});
