/** The sources and the targets that `copy` offers. A way of transport carries one format. */
import { python } from "../../fixtures/servers/parquet_peers.ts";
import { type Site, totals } from "./site.ts";

/** Makes an input, and returns its words for `copy`. */
type Source = (site: Site, rows: number) => Promise<string>;

export interface Target {
  /** Removes the last result, and returns the words for `copy`. */
  emptied(site: Site): Promise<string>;
  totals(site: Site): Promise<string>;
}

function peer({ folder }: Site, ...args: string[]): Promise<string> {
  return python(`${import.meta.dirname}/files.py`, folder.path, ...args);
}

function file(ending: string, hasArray = false): Source {
  return async (site, rows) => {
    const table = await site.table(rows, hasArray);
    return await site.filled(`${table}.${ending}`, table);
  };
}

/** For a format that `copy` does not write. */
function peerFile(ending: string): Source {
  return async (site, rows) => {
    const name = `big${rows}.${ending}`;
    await peer(site, "convert", await file("csv")(site, rows), name);
    return name;
  };
}

function database(
  name: string,
  addressWith: (site: Site, table: string) => string | Promise<string>,
): Record<string, Source> {
  const source =
    (option: (table: string) => string): Source => async (site, rows) => {
      const table = await site.table(rows);
      return `${await addressWith(site, table)} ${option(table)}`;
    };
  return {
    [name]: source((table) => `--table ${table}`),
    [`${name}-query`]: source((table) => `--query 'select * from ${table}'`),
  };
}

export const sources: Readonly<Record<string, Source>> = {
  csv: file("csv"),
  gzip: file("csv.gz"),
  jsonl: file("jsonl"),
  "jsonl-array": file("jsonl", true),
  json: peerFile("json"),
  parquet: file("parquet"),
  "parquet-array": file("parquet", true),
  avro: peerFile("avro"),
  xlsx: peerFile("xlsx"),
  ...database("sqlite", (site, table) => site.filled("big.db", table)),
  ...database("postgres", (site) => site.postgres.url),
  "postgres-array": async (site, rows) =>
    `${site.postgres.url} --table ${await site.table(rows, true)}`,
  ...database(
    "mysql",
    async (site, table) => site.filled((await site.mysql()).url, table),
  ),
  stdin: async (site, rows) =>
    `- --read 'format: csv' < ${await file("csv")(site, rows)}`,
  http: async (site, rows) => site.served(await file("csv")(site, rows)),
  async s3(site, rows) {
    await site.s3();
    return await site.filled(
      `s3://pairs/big${rows}.csv`,
      await site.table(rows),
    );
  },
  async kafka(site, rows) {
    const server = await site.kafka(), topic = `big${rows}`;
    await server.createTopic(topic);
    await server.produce(
      topic,
      site.folder.lines(await file("jsonl")(site, rows)),
    );
    return `kafka://${server.addresses}/${topic}`;
  },
};

function fileTarget(name: string, words = name): Target {
  return {
    async emptied({ folder }) {
      await folder.script(`rm -f ${name}*`);
      return words;
    },
    totals: (site) => peer(site, "totals", name, totals),
  };
}

export const targets: Readonly<Record<string, Target>> = {
  csv: fileTarget("out.csv"),
  jsonl: fileTarget("out.jsonl"),
  parquet: fileTarget("out.parquet"),
  sqlite: fileTarget("out.db", "out.db --into copied"),
  postgres: {
    async emptied({ postgres }) {
      await postgres.sql`drop table if exists copied`;
      return `${postgres.url} --into copied`;
    },
    totals: (site) => site.totalsOf("copied"),
  },
  mysql: {
    async emptied(site) {
      const server = await site.mysql();
      await server.query("drop table if exists copied");
      return `${server.url} --into copied`;
    },
    async totals(site) {
      const [row] = await (await site.mysql()).query(`${totals} copied`);
      return `${Object.values(row!)}`;
    },
  },
  stdout: fileTarget("out.jsonl", "- > out.jsonl"),
  s3: {
    async emptied(site) {
      await (await site.s3()).ask("DELETE", "pairs/out.csv");
      return "s3://pairs/out.csv";
    },
    async totals(site) {
      site.folder.write(
        "out.csv",
        await (await site.s3()).ask("GET", "pairs/out.csv"),
      );
      return await peer(site, "totals", "out.csv", totals);
    },
  },
};
