/** The two requests of a logbook's server. Each throws an error whose code says who is at fault. */
import type { WriteCall } from "../../../lib/connectors/shared/contract/contract.ts";
import {
  answerError,
  blamelessCode,
  textOf,
} from "../../../lib/connectors/shared/http/http_answer.ts";
import {
  HttpClient,
  type HttpRequest,
  urlBelow,
} from "../../../lib/connectors/shared/http/http_client.ts";
import type { LogbookOptions } from "./definition.ts";

export interface Page {
  /** Changes if the logbook is created again. */
  readonly id: string;
  /** The server has deleted the entries up to this number. */
  readonly deleted: number;
  /** The number of the newest entry. */
  readonly end: number;
  readonly entries: readonly string[];
}

export class LogbookClient implements Disposable {
  readonly #http = new HttpClient({});
  readonly #url: URL;

  constructor({ url, name }: LogbookOptions) {
    this.#url = urlBelow(url, encodeURIComponent(name));
  }

  /** The oldest entries that the server has behind the number `after`. */
  async read(
    after: number,
    limit: number,
    request?: HttpRequest,
  ): Promise<Page> {
    const url = new URL(`?after=${after}&limit=${limit}`, this.#url);
    return JSON.parse(await this.#send(url, request));
  }

  async append(
    entries: readonly string[],
    { signal, deadlineMs }: WriteCall,
  ): Promise<void> {
    const body = new TextEncoder().encode(JSON.stringify(entries));
    await this.#send(this.#url, { method: "POST", body, signal, deadlineMs });
  }

  [Symbol.dispose](): void {
    this.#http.close();
  }

  async #send(url: URL, request?: HttpRequest): Promise<string> {
    const answer = await this.#http.send(url, request);
    if (!answer.ok) throw answerError(answer, blamelessCode(answer.status));
    return textOf(answer);
  }
}

/** For `apply`. Throws if the logbook is missing. */
export async function check(options: LogbookOptions): Promise<string[]> {
  using client = new LogbookClient(options);
  await client.read(0, 0);
  return [];
}
