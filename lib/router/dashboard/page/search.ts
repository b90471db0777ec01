/** The search fields. A key can be faster than a frame, so `/` and Enter wait for the frame that they need. */
import { live, watch } from "./connection.ts";
import { h } from "./dom.ts";
import { currentRoute, hrefOf } from "./route.ts";

/** True from a `/` in a view without a field, until the overview has appeared. */
let isFieldAwaited = false;
/** The text at which the user has pressed Enter, until its result has appeared. */
let entered: string | undefined;

/** A field that sets a parameter of the view while the user types. */
export function searchField(
  parameter: string,
  label: string,
  pattern?: string,
): Element {
  return h("input.end", {
    type: "search",
    pattern,
    placeholder: label,
    "aria-label": label,
    "aria-keyshortcuts": "/",
    value: currentRoute()[parameter] ?? "",
    oninput: ({ target }) => {
      const { value, validity } = target as HTMLInputElement;
      if (validity.valid) search(parameter, value);
    },
  });
}

/** A new search begins on its first page. */
function search(parameter: string, value: string): void {
  const route = { ...currentRoute(), before: "", page: "", [parameter]: value };
  entered = undefined;
  history.replaceState(null, "", hrefOf(route));
  watch();
}

/** Returns true if the key belongs to a search. */
export function takeSearchKey({ key, target }: KeyboardEvent): boolean {
  const { view, find = "" } = currentRoute();
  const isInField = target instanceof HTMLInputElement;
  const isTyping = isFieldAwaited || isInField && target.type === "search";
  if (key === "Enter" && isTyping && !view && find) {
    entered = find;
    followSearch();
  } else if (isInField) return false;
  else if (isFieldAwaited && key.length === 1) search("find", find + key);
  else if (key === "/") focusField();
  else return false;
  return true;
}

function focusField(): void {
  const field = document.querySelector("input");
  if (field) return field.focus();
  if (!live.session?.mayRead) return;
  isFieldAwaited = true;
  location.hash = hrefOf({});
}

/** Runs after the page is drawn. Enter opens the only result, or the pipeline with exactly that id. */
export function followSearch(): void {
  if (currentRoute().view) {
    isFieldAwaited = false;
    entered = undefined;
  }
  const view = live.frame?.view;
  if (view?.kind !== "overview") return;
  const field = document.querySelector("input");
  if (isFieldAwaited && field) {
    field.focus();
    field.setSelectionRange(field.value.length, field.value.length);
    isFieldAwaited = false;
  }
  if (entered === undefined || entered !== live.route.find) return;
  const { rows: [first], total } = view.pipelines;
  if (first && (total === 1 || first.id === entered.trim())) {
    location.hash = hrefOf({ view: "pipeline", pipeline: first.id });
  }
  entered = undefined;
}
