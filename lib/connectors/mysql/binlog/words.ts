/** Splits SQL into words, so that a pattern need not know comments, quotes and white space. */
import type { TableName } from "../../shared/contract/contract.ts";

/** The server runs what is in a comment that starts with `!`, so only its borders count as a comment. */
const token =
  /\/\*M?!\d*|\/\*.*?\*\/|\*\/|(?:--\s|#)[^\n]*|('[^'\\]*(?:(?:\\.|'')[^'\\]*)*'|"[^"\\]*(?:(?:\\.|"")[^"\\]*)*"|`(?:[^`]|``)*`|[\w$\u0080-\uffff]+|\S)/gs;

/** Parts of patterns for `Words.text`. Only the second is a group. */
export const name = String.raw`[#\w$\u0080-\uffff]+ `;
export const table = String.raw`(${name}(?:\. ${name})?)`;

export function start(source: string): RegExp {
  return new RegExp(`^${source}`, "i");
}

export class Words {
  /** Each word has one space after it. A word with quotes is `#` and a number. MariaDB's `SET STATEMENT ... FOR` is omitted. */
  readonly text: string;
  readonly #database: string;
  readonly #quoted: string[] = [];

  /** A table without a database is in `database`. */
  constructor(sql: string, database: string) {
    this.#database = database;
    this.text = Array.from(sql.matchAll(token), ([, word = ";"]) => {
      if (word === ";") return "";
      return /^['"`]./s.test(word)
        ? `#${this.#quoted.push(word) - 1} `
        : `${word} `;
    }).join("").replace(/^set statement .*? for /i, "");
  }

  /** The first word, such as `ALTER`. */
  get verb(): string {
    return /^\w*/.exec(this.text)![0].toUpperCase();
  }

  /** Each word that could be a table. */
  get tables(): TableName[] {
    return this.find(table).filter(([, it]) => this.token(it!)[0] !== "'")
      .map(([, it]) => this.table(it!));
  }

  /** The matches of a pattern that begin with a word. */
  find(source: string, text: string = this.text): RegExpExecArray[] {
    return [...text.matchAll(new RegExp(`(?<=^| )${source}`, "gi"))];
  }

  /** The word as the statement has it. */
  token(word: string): string {
    return word[0] === "#"
      ? this.#quoted[parseInt(word.slice(1))]!
      : word.trim();
  }

  name(word: string): string {
    const text = this.token(word), quote = text[0]!;
    return word[0] === "#"
      ? text.slice(1, -1).replaceAll(quote + quote, quote)
      : text;
  }

  table(words: string): TableName {
    const [name, schema] = words.split(". ").map((it) => this.name(it))
      .reverse();
    return { schema: schema ?? this.#database, name: name! };
  }
}
