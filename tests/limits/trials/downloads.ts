/** The limits of downloads. */
import { assertRejects } from "@std/assert";
import { fileSource } from "../../../lib/connectors/file/definition.ts";
import { Busy, download } from "../../../lib/connectors/file/download.ts";
import { PageTrail } from "../../../lib/connectors/file/download_pages.ts";
import { factsText } from "../../../lib/connectors/file/page_facts.ts";
import {
  firstPage,
  laterPage,
} from "../../../lib/connectors/file/page_request.ts";
import type { Stream } from "../../../lib/connectors/file/stream_bytes.ts";
import { Code } from "../../../lib/base/errors.ts";
import { optionsOf, stageOf } from "../../fixtures/drivers/direct_stage.ts";
import {
  cut,
  letters,
  range,
  reached,
  refused,
  served,
  type Trial,
} from "./trial.ts";

const path = "http://127.0.0.1:1/rows";
const { signal } = new AbortController();

/** Follows so many pages. Only the last one names no next page. */
function follow(
  count: number,
  contentOf: (n: number) => { rows: number; checksum: number },
  tokenOf: (n: number) => string = String,
): void {
  const trail = new PageTrail(optionsOf(fileSource, { path }), stageOf().log);
  let url: URL | undefined = new URL(path);
  for (const n of range(count)) {
    const next = n < count - 1 ? `?page=${tokenOf(n)}` : undefined;
    url = trail.after({ url: url!, next, facts: [], ...contentOf(n) });
  }
}

/** The pages after the first are empty. */
function oneRow(n: number): { rows: number; checksum: number } {
  return { rows: Number(n === 0), checksum: n };
}

function busy(afterMs: number): Busy {
  return Object.assign(new Busy(Code.Unavailable, "The server is busy"), {
    afterMs,
  });
}

export const downloadTrials: readonly Trial[] = [
  refused("downloadRedirectsMax", "a download", (n) =>
    served(({ url }) => {
      const left = Number(url.split("/").at(-1));
      return left
        ? Response.redirect(new URL(`${left - 1}`, url))
        : new Response("a");
    }, async (url) => {
      const stream = await download(
        { path: `${url}/${n}`, headers: new Map() },
        signal,
      );
      while (await stream.read());
    })),
  refused(
    "downloadPagesMax",
    "a download",
    (n) => follow(n, (checksum) => ({ rows: 1, checksum })),
  ),
  refused(
    "downloadEqualPagesMax",
    "a download",
    (n) => follow(n, () => ({ rows: 1, checksum: 1 })),
  ),
  refused(
    "downloadEmptyPagesMax",
    "a download",
    (n) => follow(n + 1, (at) => oneRow(at), String),
  ),
  refused(
    "downloadEmptyTokensMax",
    "a download",
    (n) => follow(n + 1, oneRow, (at) => letters(at + 1)),
  ),
  reached("downloadPageAttempts", "a later page", async () => {
    let requests = 0;
    const get = () => (requests++, Promise.reject(busy(1)));
    await assertRejects(() => laterPage(get, stageOf().log, signal), Busy);
    return requests;
  }),
  cut("downloadHeldPageBytes", "a later page that breaks off", async (n) => {
    let requests = 0;
    const get = () => {
      const chunks = ++requests > 1 ? [] : [new Uint8Array(n - 1), busy(1)];
      const read = () =>
        chunks[0] instanceof Busy
          ? Promise.reject(chunks[0])
          : Promise.resolve(chunks.shift());
      return Promise.resolve({ read } as Stream);
    };
    await laterPage(get, stageOf().log, signal);
    return requests === 2;
  }),
  // The signal ends the pause.
  cut(
    "downloadFirstPauseMsMax",
    "the first page",
    async (n) =>
      !(await assertRejects(() =>
        firstPage(() => Promise.reject(busy(n)), AbortSignal.abort())
      ) instanceof Busy),
  ),
  cut(
    "downloadShownFactsMax",
    "a message",
    (n) =>
      factsText(
        range(n).map((at) => ({ path: `m${at + 1}`, value: true }) as never),
      ).includes(`m${n}`),
  ),
];
