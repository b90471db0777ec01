import { assertValues, cell } from "../../../../../fixtures/formats/cells.ts";

Deno.test("a workbook keeps numbers, booleans and texts apart", () =>
  assertValues([
    [cell("19.989999999999998"), "19.99"],
    [cell("0.30000000000000004"), "0.30000000000000004"],
    [cell("9007199254740993"), "9007199254740993"],
    [cell("1.5E-7"), "1.5e-7"],
    [cell("0"), "0"],
    [cell(1, 't="b"'), "true"],
    [cell(0, 't="b"'), "false"],
    ["007", '"007"'],
    ["#N/A", '"#N/A"'],
    ["", "null"],
    ['<c s="1"/>', "null"],
    [cell("x"), 'sheet "a": row 13 has the invalid value "x" in A13'],
    [cell(7, 't="s"'), 'sheet "a": row 14 has the invalid value "7" in A14'],
  ]));

Deno.test("a workbook has dates and times where the format of a number says so", async () => {
  const codes = ["yyyy\\-mm\\-dd hh:mm", "[h]:mm", "0 &quot;days&quot;"];
  const styles = `<numFmts>${
    codes.map((code, at) =>
      `<numFmt numFmtId="${164 + at}" formatCode="${code}"/>`
    ).join("")
  }</numFmts><cellStyleXfs><xf numFmtId="14"/></cellStyleXfs><cellXfs>${
    [0, 14, 164, 21, 165, 166].map((id) => `<xf numFmtId="${id}"/>`).join("")
  }</cellXfs><dxfs><dxf><numFmt numFmtId="166" formatCode="yy"/></dxf></dxfs>`;
  const [date, datetime, time, duration, days] = [1, 2, 3, 4, 5]
    .map((style) => (value: unknown) => cell(value, `s="${style}"`));
  await assertValues([
    [cell(45_351), "45351"],
    [days!(45_351), "45351"],
    [date!(45_351), '"2024-02-29"'],
    [date!(45_351.5), '"2024-02-29T12:00:00"'],
    [datetime!(45_351), '"2024-02-29T00:00:00"'],
    [datetime!("45351.999999999993"), '"2024-03-01T00:00:00"'],
    [datetime!("45293.127837071756"), '"2024-01-02T03:04:05.123"'],
    [date!(1), '"1900-01-01"'],
    [date!(59), '"1900-02-28"'],
    [date!(60), "60"],
    [date!(61), '"1900-03-01"'],
    [date!(-1), '"1899-12-29"'],
    [date!(2_958_465), '"9999-12-31"'],
    [date!(2_958_466), "2958466"],
    [date!("1E+300"), "1e+300"],
    [time!(0.75), '"18:00:00"'],
    [time!(45_351.75), '"2024-02-29T18:00:00"'],
    [duration!(1.25), '"30:00:00"'],
    [duration!(-0.5), '"-12:00:00"'],
    [cell("2024-02-29T00:00:00.000Z", 't="d" s="1"'), '"2024-02-29"'],
    [cell("2024-02-29T08:00:00", 't="d" s="2"'), '"2024-02-29T08:00:00"'],
    ['<c t="inlineStr" s="1"><is><t>19/19</t></is></c>', '"19/19"'],
  ], { styles });
  await assertValues([
    [date!(0), '"1904-01-01"'],
    [date!(43_889), '"2024-02-29"'],
    [time!(0.75), '"18:00:00"'],
  ], { styles, settings: '<workbookPr date1904="1"/>' });
});
