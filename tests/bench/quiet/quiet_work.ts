/** The pipelines of `bench quiet`, their operator, and the check of their targets. */
import { DatabaseSync } from "node:sqlite";
import { assertEquals } from "@std/assert";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { tokenOf } from "../../fixtures/net/role_tokens.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import { until } from "../../fixtures/time/until.ts";
import { type Site, store, targetOf, tlsFile } from "./site.ts";

export class QuietWork implements AsyncDisposable {
  readonly #site: Site;
  readonly #api: LoopbackApi;
  #version = 0;

  constructor(site: Site) {
    this.#site = site;
    Deno.mkdirSync(`${site.folder}/targets`);
    Deno.writeTextFileSync(`${site.folder}/log.jsonl`, "");
    using database = new DatabaseSync(`${site.folder}/ticks.db`);
    database.exec("pragma journal_mode = wal");
    database.exec("create table ticks (n integer primary key, pipeline text)");
    this.#api = new LoopbackApi(async (url, request) => {
      if (request.method === "GET") {
        const n = Number(url.searchParams.get("after")) + 1;
        return Response.json({ pipeline: "poll", n });
      }
      store(site, await request.json());
      return new Response();
    });
    for (const id of this.#targets()) {
      Deno.writeTextFileSync(targetOf(site, id), "");
    }
  }

  async deploy(ids = Object.keys(this.#pipelines())): Promise<void> {
    const file = `${this.#site.folder}/pipelines.yaml`;
    const texts = ids.map((id) => chainOf(id, this.#pipelines()[id]!));
    await Deno.writeTextFile(file, texts.join("\n---\n"));
    await this.ctl("apply", "-f", file);
  }

  /** Changes the code of a function. */
  edit(): Promise<void> {
    this.#version++;
    return this.deploy(["edited"]);
  }

  async ctl(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await ctl([
      ...args,
      ...["--router", this.#site.routers.join()],
      ...["--tls-ca", tlsFile("ca.pem"), "--timeout-ms", "60000"],
      ...["--bearer-token", tokenOf("operator")],
    ]);
    assertEquals(code, 0, stdout + stderr);
    return stdout;
  }

  /** The count of different records at each target. */
  arrived(): Record<string, number> {
    return Object.fromEntries(
      this.#targets().map((id) => [id, this.#numbersAt(id).size]),
    );
  }

  /** Fails unless each target gets another record, and has all records before it. */
  async verify(): Promise<void> {
    await Promise.all(
      this.#targets().map(async (id) => {
        const next =
          this.#numbersAt(id).values().reduce((a, b) => Math.max(a, b), 0) + 1;
        const wanted = new Set(Array.from({ length: next }, (_, at) => at + 1));
        const missing = (): number[] => [
          ...wanted.difference(this.#numbersAt(id)),
        ];
        await until(() => missing().length === 0, 1_000).catch(() =>
          assertEquals(missing(), [], `missing records of ${id}`)
        );
      }),
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#api[Symbol.asyncDispose]();
  }

  #numbersAt(id: string): Set<number> {
    const lines = Deno.readTextFileSync(targetOf(this.#site, id)).split("\n");
    return new Set(lines.slice(0, -1).map((line) => JSON.parse(line).n));
  }

  /** The records of "follow" go on through "query". */
  #targets(): string[] {
    return Object.keys(this.#pipelines()).filter((id) => id !== "follow");
  }

  #pipelines(): Record<string, readonly object[]> {
    const { folder } = this.#site;
    const { host, url } = this.#api;
    const sink = { sink: "store" };
    const path = `${folder}/ticks.db`;
    const query = "select * from ticks";
    const poll = `export default async function* (after = 0) {
      const json = await (await fetch("${url}?after=" + after)).json();
      yield { records: [{ json }], cursor: json.n };
    }`;
    const edited = `export default (record) =>
      ({ ...record, json: { ...record.json, version: ${this.#version} } });`;
    return {
      push: [{ source: "push" }, { transform: "pass" }, sink],
      lookup: [
        { source: "lookup" },
        {
          stage_type: "lookup",
          service_selector: { service_name: "names" },
          lookup: { key_fields: ["n"] },
        },
        sink,
      ],
      edited: [{ source: "edited" }, { function: edited }, sink],
      visits: [{ source: "visits" }, sink],
      pull: [{ source: "pull" }, { transform: "pass" }, sink],
      cursor: [{ source: "cursor" }, sink],
      "pod-push": [{ source: "pod-push" }, { sink: "pod-store" }],
      "pod-pull": [{ source: "pod-pull" }, { sink: "pod-store" }],
      poll: [{ function: { every: "5s", hosts: [host], code: poll } }, sink],
      webhook: [
        on("http", { listen: "${env:WEBHOOK}" }),
        on("http", { url }),
      ],
      generate: [
        on("generate", { rate: 1 }),
        { dedupe: { key: "json.n", within: "1m" } },
        on("file", { path: targetOf(this.#site, "generate") }),
      ],
      follow: [
        on("file", { path: `${folder}/log.jsonl`, follow: true }),
        on("sqlite", { path, table: "ticks", on_conflict: "nothing" }),
      ],
      query: [
        on("sqlite", { path, query, cursor: "n", key: ["n"], every: "15s" }),
        sink,
      ],
    };
  }
}
