/** What the team has and can do. Its clients, commands and routers are all of one version. */
import { appendFileSync, writeFileSync } from "node:fs";
import { assertEquals } from "@std/assert";
import type * as Library from "@conveyor/grpc";
import type { Random } from "../../lib/base/random.ts";
import { ctl } from "../fixtures/process/ctl.ts";
import { freePorts } from "../fixtures/process/free_ports.ts";
import { ServerProcess } from "../fixtures/process/server_process.ts";
import { onLoopback } from "../fixtures/routers/hosted_router.ts";
import { until } from "../fixtures/time/until.ts";
import type { Books } from "./books.ts";
import type { Names } from "./pipelines.ts";
import { Producer } from "./producer.ts";
import type { Site } from "./site.ts";
import type { Source } from "./verdict.ts";

export interface TeamParts {
  readonly site: Site;
  readonly books: Books;
  readonly random: Random;
  readonly library: typeof Library;
  /** The folder of a release. */
  readonly home: string | undefined;
  /** The sink beside each sidecar. */
  readonly storeUrl: string;
}

/** A producer, with its sidecar if it has one. */
export interface Deployed extends AsyncDisposable {
  readonly producer: Producer;
}

interface RunningSidecar {
  readonly url: string;
  /** Resolves when the sidecar has taken its SIGTERM. */
  readonly terminate: () => Promise<void>;
}

export class Team {
  readonly site: Site;
  readonly books: Books;
  /** What clients and commands have said in this week. */
  readonly told: string[] = [];
  /** The entries that the producer "log" reads. */
  readonly log: string[] = [];
  readonly #parts: TeamParts;
  #names = 0;

  constructor(parts: TeamParts) {
    this.#parts = parts;
    this.site = parts.site;
    this.books = parts.books;
    parts.library.configureLog({ write: (line) => this.told.push(line) });
  }

  shuffled<T>(items: readonly T[]): T[] {
    return items.map((item) => ({ item, rank: this.#parts.random() }))
      .sort((a, b) => a.rank - b.rank).map(({ item }) => item);
  }

  pick<T>(items: readonly T[]): T {
    return this.shuffled(items)[0]!;
  }

  newName(start: string): string {
    return `${start}-${++this.#names}`;
  }

  /** Runs a command at the running routers. Fails unless it succeeds. */
  async run(...words: string[]): Promise<void> {
    const urls = this.site.routers.flatMap((it) => it.runs ? it.url : []);
    const { code, stdout, stderr } = await ctl(
      [...words, "--router", urls.join(), "--timeout-ms", "60000"],
      { package: this.#parts.home, cwd: this.site.folder },
    );
    this.told.push(`$ ${words.join(" ")}`, ...(stdout + stderr).split("\n"));
    assertEquals(code, 0, stderr);
  }

  async apply(...pipelines: object[]): Promise<void> {
    const text = pipelines.map((it) => JSON.stringify(it)).join("\n---\n");
    writeFileSync(`${this.site.folder}/pipelines.yaml`, text);
    await this.run("apply", "-f", "pipelines.yaml");
  }

  /** The present ids. After a restore, they are those of an earlier week. */
  async namesOf(kind: Source, urls = this.site.urls): Promise<Names> {
    await using admin = await this.#parts.library.AdminClient.connect(urls);
    const found = (await admin.listPipelines())
      .filter(({ id }) => id.startsWith(kind));
    assertEquals(found.length, 1, `the pipelines of ${kind}`);
    const { id, stages: [source, sink] } = found[0]!;
    return {
      pipeline: { id },
      source: { id: source!.id },
      sink: { id: sink!.id },
    };
  }

  /** Adds entries to the cluster's log, as the work of a night does. */
  async saveCheckpoints(url: string, count: number): Promise<void> {
    await using client = await this.#parts.library.CheckpointClient.connect(
      url,
    );
    for (let n = 0; n < count; n++) {
      await client.saveCheckpoint({ serviceId: "job", checkpointId: `${n}` });
    }
  }

  /** Notes each gap, and lets its source go on. */
  async acceptGaps(): Promise<void> {
    const { AdminClient } = this.#parts.library;
    await using admin = await AdminClient.connect(this.site.urls);
    for (const { config, status } of await admin.describePipelines()) {
      if (Object.keys(status.gaps).length === 0) continue;
      const accepted = Object.values(await admin.acceptGaps(config.id));
      for (const { what } of accepted.flatMap(({ latest }) => latest)) {
        this.told.push(`Gap of ${config.id}: ${what}`);
      }
    }
  }

  async deploy(source: Source): Promise<Deployed> {
    await using parts = new AsyncDisposableStack();
    const { library: { SourceClient }, home } = this.#parts;
    const options = source === "log" && !home ? { replays: true } : {};
    const sidecar = source.startsWith("pod-")
      ? await this.#startSidecar(source, parts)
      : undefined;
    const client = sidecar
      ? await SourceClient.connectToSidecar(sidecar.url, source)
      : await SourceClient.connect(
        this.shuffled(this.site.urls),
        source,
        options,
      );
    const producer = parts.use(await Producer.start(client, this.books));
    // A pod's containers get SIGTERM together, so the sidecar sees its producer go. An old sidecar does not wait.
    if (sidecar && !home) parts.defer(sidecar.terminate);
    return Object.assign(parts.move(), { producer });
  }

  /** Adds a row and a line to the sources that routers read. Returns their payloads. */
  async write(): Promise<string[]> {
    const [row] = this.books.draw("changes", 1);
    await this.books.database.sql`insert into orders values (${row!})`;
    const [payload] = this.books.draw("lines", 1);
    const line = `${JSON.stringify({ payload })}\n`;
    appendFileSync(`${this.site.folder}/lines.jsonl`, line);
    this.books.acked.push(row!, payload!);
    return [row!, payload!];
  }

  /** Sends one webhook. True if the router has accepted it. */
  async post(address: string): Promise<boolean> {
    const [payload] = this.books.draw("hooks", 1);
    const request = { method: "POST", body: JSON.stringify({ payload }) };
    const isAcked = await succeeds(`http://${address}/`, request);
    if (isAcked) this.books.acked.push(payload!);
    return isAcked;
  }

  async #startSidecar(
    source: Source,
    parts: AsyncDisposableStack,
  ): Promise<RunningSidecar> {
    const [grpc, http] = freePorts(2);
    const { home, storeUrl } = this.#parts;
    const sidecar = parts.use(
      new ServerProcess([
        ...["sidecar", "--sidecar-id", this.newName("pod")],
        ...["--cluster-endpoint", this.site.urls.join()],
        ...["--listen-host", "127.0.0.1", "--pod-ip", "127.0.0.1"],
        ...["--grpc-port", `${grpc}`, "--http-addr", `127.0.0.1:${http}`],
        ...[
          "--local-services",
          `${source}=source,store=sink+exactly_once@${storeUrl}`,
        ],
      ], {
        package: home,
        script: "clients/ctl/conveyor.ts",
        deno: onLoopback,
      }),
    );
    this.site.watch(sidecar);
    await until(() => succeeds(`http://127.0.0.1:${http}/readyz`));
    let isSignalled = false;
    const terminate = async () => {
      isSignalled = true;
      sidecar.signal("SIGTERM");
      await sidecar.line("Waiting for the last records");
    };
    parts.defer(async () => {
      if (!isSignalled) sidecar.signal("SIGTERM");
      await sidecar.ended();
    });
    return { url: `http://127.0.0.1:${grpc}`, terminate };
  }
}

async function succeeds(url: string, request?: RequestInit): Promise<boolean> {
  const response = await fetch(url, request).catch(() => {});
  await response?.body?.cancel();
  return response?.ok === true;
}
