/** `jsondb` on the local disk. In an outage, its folder is away. */
import type { TableName } from "../../../lib/connectors/shared/contract/contract.ts";
import { accept } from "../acceptance/accept.ts";
import type { TableFile } from "../../examples/jsondb/table_file.ts";
import { mirrorSources } from "../mirrors/sources.ts";

accept({
  connector: "jsondb",
  mirror: {
    from: mirrorSources,
    open({ stack }) {
      const folder = Deno.makeTempDirSync();
      stack.defer(() => Deno.remove(folder, { recursive: true }));
      const pathOf = ({ schema, name }: TableName) =>
        `${folder}/${schema}.${name}.json`;
      const load = (table: TableName): TableFile =>
        JSON.parse(Deno.readTextFileSync(pathOf(table)));
      const save = (table: TableName, file: TableFile) =>
        Deno.writeTextFileSync(pathOf(table), JSON.stringify(file));
      const rowOf = (id: string) => ({ version: "0", values: { id } });
      return {
        options: { folder },
        outage: {
          kill: () => Deno.rename(folder, `${folder}.away`),
          restart: () => Deno.rename(`${folder}.away`, folder),
        },
        named: ({ schema, name }) => ({ table: `${schema}.${name}` }),
        read: (table, columns) =>
          Object.values(load(table).rows).flatMap(({ values }) =>
            values ? [columns.map((name) => values[name] ?? null)] : []
          ),
        occupy: (table) =>
          save(table, {
            writes: 0,
            columns: ["id"],
            rows: { '["9"]': rowOf("9") },
          }),
        drop: (table) => Deno.remove(pathOf(table)),
        backUp(table) {
          const file = load(table);
          return () => save(table, file);
        },
        damage(table, total) {
          const file = load(table), { rows } = file, second = rows['["2"]']!;
          delete rows['["1"]'];
          rows['["2"]'] = { ...second, values: { ...second.values, total } };
          rows['["99"]'] = rowOf("99");
          save(table, file);
        },
      };
    },
  },
});
