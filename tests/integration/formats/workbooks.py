"""Writes workbooks and zips with real libraries."""
import datetime as dt, zipfile
import openpyxl, pandas as pd, pyarrow as pa, pyarrow.parquet as pq, xlsxwriter

with xlsxwriter.Workbook("sales.xlsx", {"date_1904": True}) as book:
    sheet, day = book.add_worksheet("Orders"), book.add_format({"num_format": "dd.mm.yyyy"})
    sheet.merge_range("A1:E1", "Sales in May")
    sheet.write_row("A3", ["zip", "day", "price", "name", "twice"])
    sheet.write_string("A4", "007")
    sheet.write_datetime("B4", dt.date(2024, 2, 29), day)
    sheet.write_number("C4", 19.99)
    sheet.write_rich_string("D4", "Zo", book.add_format({"bold": True}), "ë")
    sheet.write_formula("E4", "=2*C4", None, 39.98)
    book.add_worksheet("Notes").write_column("A1", ["note", "late"])

book = openpyxl.Workbook()
for row in [["n", "twice", "ratio"], [4, "=2*A2", "=A2/0"]]:
    book.active.append(row)
book.save("formulas.xlsx")

with xlsxwriter.Workbook("zeros.xlsx") as book:
    book.add_worksheet().write_column("A1", ["sum", "=1+2"])

groups = pd.MultiIndex.from_product([["sum"], ["Q1", "Q2"]])
pd.DataFrame([[1, 2]], ["north"], groups).to_excel("groups.xlsx")

pq.write_table(pa.table({"n": [1]}), "one.parquet")
with zipfile.ZipFile("mixed.zip", "w", zipfile.ZIP_DEFLATED) as archive:
    archive.write("one.parquet")
    archive.write("sales.xlsx")
    archive.writestr("two.csv", "n\n2\n", zipfile.ZIP_BZIP2)

# Above 65,535 members, the directory needs zip64.
for name, count in [("many.zip", 66_000), ("too_many.zip", 100_001)]:
    with zipfile.ZipFile(name, "w") as archive:
        for n in range(count):
            archive.writestr(f"{n}.jsonl", f"{n}\n")
