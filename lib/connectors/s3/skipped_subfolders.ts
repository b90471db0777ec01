/**
 * Names the objects that a `*` skips because they lie in subfolders. Amazon's tools read them.
 *
 *   path: sales/*.csv    skips sales/2024/all.csv, and the warning names sales/2024/
 */
import { quote } from "../../base/errors.ts";
import type { Log } from "../../base/log.ts";
import { leftOut } from "../../base/problem.ts";
import { isLeftover } from "../shared/formats/lake_names.ts";
import type { ListedObject } from "./bucket.ts";
import type { KeySelection } from "./key_selection.ts";

/** Skipped subfolders that a warning names. It counts the objects of all. */
const subfoldersNamedMax = 5;

export class SkippedSubfolders {
  readonly #selection: KeySelection;
  readonly #hasOneStar: boolean;
  readonly #folders = new Set<string>();
  #objects = 0;

  constructor(path: string | undefined, selection: KeySelection) {
    this.#selection = selection;
    this.#hasOneStar = path?.split("*").length === 2;
  }

  /** Takes each object of a listing. */
  see({ key, size }: Pick<ListedObject, "key" | "size">): void {
    const { prefix, suffix, fits } = this.#selection;
    if (!this.#hasOneStar || size === 0 || !key.endsWith(suffix)) return;
    const names = key.slice(prefix.length).split("/");
    if (names.length === 1 || fits(key)) return;
    if (names.some((name) => name.startsWith(".") || isLeftover(name))) return;
    this.#objects++;
    if (this.#folders.size <= subfoldersNamedMax) {
      this.#folders.add(`${prefix}${names[0]}/`);
    }
  }

  report(log: Log): void {
    if (this.#objects === 0) return;
    const { prefix, suffix } = this.#selection;
    const pattern = `${prefix.replace(/[^/]$/, "$&*/")}**/*${suffix}`;
    const subfolders = [...this.#folders]
      .fill("…", subfoldersNamedMax).join(", ");
    log.warn(
      `Objects in subfolders are left out, because "*" stays in its folder. The pattern ${
        quote(pattern)
      } reads them`,
      { objects: this.#objects, subfolders },
      leftOut,
    );
  }
}
