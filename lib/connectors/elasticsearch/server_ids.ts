/**
 * Knows the indexes that make their own ids, and refuse the sink's: a time series of Elasticsearch, and
 * some collections of OpenSearch Serverless.
 */
import { isOutage } from "../shared/sink/unknown_fault.ts";
import type { HttpClient, HttpRequest } from "../shared/http/http_client.ts";
import { aboutGivenId, type Item, wordsOf } from "./bulk_answer.ts";
import { indexSettings } from "./index_settings.ts";

/** For this many indexes, a sink remembers whether they make their own ids. It forgets the oldest. */
const knownIndexesMax = 10_000;

export class ServerIds {
  readonly #client: HttpClient;
  readonly #url: string;
  readonly #known = new Map<string, boolean>();

  constructor(client: HttpClient, url: string) {
    this.#client = client;
    this.#url = url;
  }

  has(index: string): boolean {
    return this.#known.get(index) ?? false;
  }

  /** Asks once for each index. The failure store hides the reason of a refusal, but the settings show it. */
  async ask(index: string, call: HttpRequest): Promise<void> {
    if (this.#known.has(index)) return;
    // A gateway may pass on only `_bulk`, so no write depends on this answer.
    const settings = await indexSettings(this.#client, this.#url, index, call)
      .catch((error) => isOutage(error) ? "later" as const : undefined);
    if (settings === "later") return;
    // The first write creates the index.
    if (settings?.kind === "missing" || this.#known.has(index)) return;
    this.#set(index, settings?.kind === "found" && settings.isTimeSeries);
  }

  /** Learns from the answer to a document that had an id. */
  async learn(index: string, item: Item, call: HttpRequest): Promise<void> {
    if (item.failure_store === "used") await this.ask(index, call);
    else if (item.error && aboutGivenId.test(wordsOf(item.error))) {
      this.#set(index, true);
    }
  }

  #set(index: string, makesIds: boolean): void {
    if (this.#known.size >= knownIndexesMax) {
      this.#known.delete(this.#known.keys().next().value!);
    }
    this.#known.set(index, makesIds);
  }
}
