/** The history of a pipeline, and the file of one version. A file can be large, so it is loaded only once. */
import type { Frame, PipelineText, PipelineView } from "../types.ts";
import { call, changed, live } from "./connection.ts";
import { type Child, h } from "./dom.ts";
import { ago } from "./format.ts";
import { loginStep } from "./login.ts";
import { searchOf } from "./route.ts";
import { link, notice, table } from "./widgets.ts";

let file: {
  readonly key: string;
  text?: string;
  error?: string | undefined;
  /** The frame at which the load has failed. The next frame repeats it. */
  failedAt?: Frame | undefined;
} | undefined;

/** The version in the URL, or else the present one. */
function shownVersion({ graph }: PipelineView): string {
  return live.route.version ?? `${graph.version}`;
}

/** Loads the file that the present frame needs. Forgets it if it needs none. */
export function followFile(): void {
  const view = live.frame?.view;
  if (view?.kind !== "pipeline" || !live.session?.mayReadFiles) {
    file = undefined;
    return;
  }
  const route = { pipeline: view.graph.id, version: shownVersion(view) };
  // To enable or disable a pipeline changes its file, but not its version.
  const key = `${searchOf(route)} ${view.graph.enabled} ${
    view.history[0]?.atMs
  }`;
  if (file?.key !== key) file = { key };
  else if ((file.failedAt ?? live.frame) === live.frame) return;
  const into = file;
  into.failedAt = undefined;
  void call<PipelineText>("file", { ...route, form: "short" }).then(
    ({ text }) => Object.assign(into, { text, error: undefined }),
    ({ message }) =>
      Object.assign(into, { error: message, failedAt: live.frame }),
  ).then(changed);
}

export function fileAndHistory(view: PipelineView, nowMs: number): Child {
  const { graph: { id: pipeline, version: present }, history } = view;
  const version = shownVersion(view);
  return [
    history.length > 0 && [
      h("h2", {}, "History"),
      table(history, (row) => [row.version, row.change, row.atMs], [
        [
          "Version",
          ({ version, isKept }) =>
            isKept
              ? link(
                { view: "pipeline", pipeline, version: `${version}` },
                `version ${version}`,
              )
              : `version ${version}`,
        ],
        ["Change", (row) => row.change],
        ["By", (row) => row.author],
        [
          "When",
          ({ atMs }) =>
            h(
              "span",
              { title: new Date(atMs).toLocaleString() },
              ago(atMs, nowMs),
            ),
          "number",
        ],
      ]),
    ],
    h(
      "div.bar",
      {},
      h("h2", {}, `File of version ${version}`),
      version !== `${present}` &&
        link({ view: "pipeline", pipeline }, "Show the present version"),
    ),
    file?.error && notice("bad", file.error),
    live.session?.mayReadFiles
      ? h("div.card", {}, h("pre.file", {}, file?.text ?? "…"))
      : notice(
        "calm",
        "A file can hold secrets. To read it, ",
        loginStep(live.session, "a viewer"),
      ),
  ];
}
