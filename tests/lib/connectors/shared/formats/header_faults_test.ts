import { assertEquals } from "@std/assert";
import { isData } from "../../../../../lib/connectors/shared/formats/header_faults.ts";

Deno.test("isData() tells a first row from a header with numbers", () => {
  const samples = [
    ["1,Ann", "2,Bob", true],
    ["2023,5", "2024,7", true],
    ["Ann,31.01.2024", "Bob,01.02.2024", true],
    ["land,2023,2024", "DE,1,2", false],
    ["land,2023,2024", "DE,1950,830", false],
    ["land,2023,2024", "DE,,", false],
    ["Ann,1985,2001", "Bob,1990,", true],
    ["2024-01-01,2050", "2024-01-02,830", true],
    ["Ann,12", "Bob,", true],
    ["Ann,12", "Bob,NA", true],
    ["name,01/03/2026", "Ann,", false],
    ["land,31.01.2024,01.02.2024", "DE,1,2", false],
    ["shoe,36,38,40", "Air,1,0,2", false],
    ["name,10", "Ann,late", false],
  ] as const;
  for (const [names, below, expected] of samples) {
    assertEquals(isData(names.split(","), below.split(",")), expected, names);
  }
});
