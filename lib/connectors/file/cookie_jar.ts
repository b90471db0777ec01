/** The cookies of one download. Each goes back only to its origin, or to the hosts of its `Domain`. */

/** Cookies that a download keeps. A further one drops the oldest. */
const downloadCookiesMax = 100;

export class CookieJar {
  readonly #cookies = new Map<string, { pair: string; fits: UrlTest }>();

  /** `lines` are the headers `Set-Cookie` of the answer from `url`. */
  keep(url: URL, lines: readonly string[]): void {
    for (const line of lines) {
      const pair = line.split(";")[0]!.trim();
      const domain = /;\s*domain=\.?([^;\s]+\.[a-z][^;\s]*)/i.exec(line)?.[1]
        ?.toLowerCase();
      const isInDomain: UrlTest = ({ hostname, protocol }) =>
        `.${hostname}`.endsWith(`.${domain}`) &&
        [url.protocol, "https:"].includes(protocol);
      const isShared = domain !== undefined && isInDomain(url);
      const key = `${isShared ? domain : url.origin} ${pair.split("=")[0]}`;
      this.#cookies.delete(key);
      if (/;\s*max-age=(0+\b|-)/i.test(line)) continue;
      const fits: UrlTest = ({ origin }) => origin === url.origin;
      this.#cookies.set(key, { pair, fits: isShared ? isInDomain : fits });
      if (this.#cookies.size <= downloadCookiesMax) continue;
      this.#cookies.delete(this.#cookies.keys().next().value!);
    }
  }

  /** Each `NAME=VALUE` for a request. */
  pairsFor(url: URL): string[] {
    return [...this.#cookies.values()].filter(({ fits }) => fits(url))
      .map(({ pair }) => pair);
  }
}

type UrlTest = (url: URL) => boolean;
