/** What has happened in a line, with times that match the routers' log. */
export class Diary {
  readonly #entries: { time: string; event: string; items: string[] }[] = [];

  get lines(): string[] {
    return this.#entries
      .map(({ time, event, items }) => [time, event, ...items].join(" "));
  }

  /** The items of one call share a line. */
  note(event: string, ...items: string[]): void {
    const time = new Date().toISOString(), last = this.#entries.at(-1);
    if (last?.event === event && last.time === time) last.items.push(...items);
    else this.#entries.push({ time, event, items });
  }
}
