/** The form in which the cluster stores types. Clusters have the entries that d4ace07 stored. */
import { assertEquals } from "@std/assert";
import { changeType } from "../../../../../lib/connectors/postgres/changes/change_type.ts";
import type { Column } from "../../../../../lib/connectors/postgres/wire/pgoutput.ts";
import { basicType } from "../../../../../lib/connectors/shared/column_types/basic_type.ts";
import {
  type DataType,
  decimalType,
  typeAt,
} from "../../../../../lib/connectors/shared/column_types/data_type.ts";
import { typeNamed } from "../../../../../lib/connectors/shared/column_types/postgres_types.ts";
import { ClusterTypes } from "../../../../fixtures/drivers/cluster_types.ts";

const string = '{"kind":"string"}', mixed = '{"kind":"mixed"}';
const time = (form: string, digits: number) =>
  `{"kind":"time","form":"${form}","digits":${digits}}`;

/** A new kind does not compile until it is listed here. */
const storedForms: { [Kind in DataType["kind"]]: [object, string] } = {
  null: [{}, '{"kind":"null"}'],
  mixed: [{}, mixed],
  json: [{}, '{"kind":"json"}'],
  boolean: [{}, '{"kind":"boolean"}'],
  tiny: [{}, '{"kind":"int"}'],
  utiny: [{}, '{"kind":"int"}'],
  short: [{}, '{"kind":"int"}'],
  ushort: [{}, '{"kind":"int"}'],
  int: [{}, '{"kind":"int"}'],
  uint: [{}, '{"kind":"long"}'],
  long: [{}, '{"kind":"long"}'],
  ulong: [{}, '{"kind":"decimal","digits":20,"scale":0}'],
  float: [{}, '{"kind":"float"}'],
  double: [{}, '{"kind":"double"}'],
  decimal: [decimalType(76, 2), '{"kind":"decimal","digits":74,"scale":2}'],
  bigDecimal: [{}, mixed],
  number: [
    { digits: 3, scale: 1, isInteger: false, isDouble: true },
    '{"kind":"number","digits":3,"scale":1,"isInteger":false,"isDouble":true}',
  ],
  string: [{ length: 5 }, string],
  uuid: [{}, string],
  enum: [{ labels: ["a"] }, string],
  other: [typeNamed("bit(4)"), string],
  bytes: [{ isHex: true }, '{"kind":"bytes","isHex":true}'],
  time: [{ form: "local", digits: 0 }, time("local", 3)],
  zonedClock: [{ digits: 6 }, string],
  list: [{ item: { kind: "uuid" } }, `{"kind":"list","item":${string}}`],
  map: [{ item: { kind: "uuid" } }, `{"kind":"map","item":${string}}`],
  object: [
    { name: "A", fields: [["a", { kind: "uuid" }]] },
    `{"kind":"object","name":"A","fields":[["a",${string}]]}`,
  ],
};

Deno.test("the cluster stores each kind of type in the form of d4ace07", async () => {
  for (const [kind, [rest, stored]] of Object.entries(storedForms)) {
    const cluster = new ClusterTypes();
    await cluster.stage("in").types.announce({ kind, ...rest } as DataType);
    const type = cluster.entries.get("in 1")?.type ?? { kind: "null" };
    assertEquals(JSON.stringify(type), stored, kind);
    const { atSource } = await cluster.stage("out").types.load();
    assertEquals(atSource, { kind, ...rest } as DataType);
  }
});

Deno.test("basicType() has no decimal that Parquet lacks", () => {
  for (const name of ["numeric(77,0)", "numeric(2,5)", "numeric(5,-2)"]) {
    assertEquals(JSON.stringify(basicType(typeNamed(name))), mixed, name);
  }
});

Deno.test("a PostgreSQL source stores for each id what d4ace07 stored", () => {
  const released = new Map([
    [16, '{"kind":"boolean"}'],
    [17, '{"kind":"bytes","isHex":true}'],
    [20, '{"kind":"long"}'],
    [21, '{"kind":"int"}'],
    [23, '{"kind":"int"}'],
    [114, '{"kind":"json"}'],
    [700, '{"kind":"float"}'],
    [701, '{"kind":"double"}'],
    [1082, time("date", 0)],
    [1083, time("clock", 6)],
    [1114, time("local", 6)],
    [1184, time("instant", 6)],
    [1700, mixed],
    [3802, '{"kind":"json"}'],
  ]);
  for (let type = 1; type < 7_000; type++) {
    const columns = [{ name: "c", type, modifier: -1 }] as Column[];
    const found = typeAt(changeType([{ id: 1, columns }]), ["after", "c"]);
    assertEquals(
      JSON.stringify(basicType(found)),
      released.get(type) ?? string,
      `${type}`,
    );
  }
});
