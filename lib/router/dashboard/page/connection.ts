/** The connection to the router, and the state that the page shows. All URLs are relative, for proxies with a prefix. */
import type { Frame, Session } from "../types.ts";
import { currentRoute, type Route, searchOf } from "./route.ts";

const reconnectMs = 2_000;
/** If a frame is this late, the connection counts as lost. */
const lateFrameMs = 10_000;

export const narrowScreen: MediaQueryList = matchMedia("(max-width: 700px)");

interface Live {
  session?: Session;
  frame?: Frame;
  /** The route to which the frame belongs. */
  route: Route;
  isLost: boolean;
  /** Why the router refuses this view to a limited login. */
  refusal?: string;
  /** True if the tab was hidden since the last frame, which can then be hours old. */
  wasHidden?: boolean;
}

export const live: Live = { route: {}, isLost: false };

let stream: EventSource | undefined;
let timer: ReturnType<typeof setTimeout> | undefined;

/** Asks for the page to be drawn again. */
export function changed(): void {
  dispatchEvent(new Event("changed"));
}

/** Calls the router. Rejects with its reason if it refuses. */
export async function call<T>(
  path: string,
  route: Route = {},
  init: RequestInit = {},
): Promise<T> {
  const response = await fetch(`api/${path}?${searchOf(route)}`, init);
  if (!response.ok) throw new Error(await response.text());
  return await response.json();
}

/** Finds out what the browser may do, then watches. */
export async function connect(): Promise<void> {
  try {
    live.session = await call<Session>("session");
  } catch {
    return lost();
  }
  if (!live.session.mayRead) {
    delete live.frame;
    delete live.refusal;
    live.isLost = false;
  }
  watch();
  changed();
}

/** Follows the view in the URL. A hidden tab has no stream, as a browser allows only six for a host. */
export function watch(): void {
  if (live.session === undefined) return;
  stream?.close();
  clearTimeout(timer);
  if (document.hidden) {
    live.wasHidden = true;
    changed();
  }
  if (document.hidden || !live.session.mayRead) return;
  const route = currentRoute();
  const narrow = narrowScreen.matches ? "yes" : "";
  const url = `api/live?${searchOf({ ...route, narrow })}`;
  const opened = stream = new EventSource(url);
  stream.onerror = () =>
    live.session?.only && opened.readyState === EventSource.CLOSED
      ? showRefusal(opened)
      : lost();
  stream.onmessage = ({ data }) => {
    if (route.view !== live.route.view) scrollTo(0, 0);
    live.frame = JSON.parse(data);
    delete live.refusal;
    live.route = route;
    live.wasHidden = false;
    live.isLost = false;
    expectFrame();
    changed();
  };
  expectFrame();
}

/** An EventSource does not say why it has failed, so the page asks again. */
async function showRefusal(failed: EventSource): Promise<void> {
  const response = await fetch(failed.url).catch(() => undefined);
  const refusal = response?.status === 403
    ? await response.text()
    : void response?.body?.cancel();
  if (stream !== failed) return;
  if (refusal === undefined) return lost();
  clearTimeout(timer);
  delete live.frame;
  live.refusal = refusal;
  live.isLost = false;
  changed();
}

function expectFrame(): void {
  after((live.frame?.intervalMs ?? 0) + lateFrameMs, lost);
}

function lost(): void {
  stream?.close();
  live.isLost = true;
  after(reconnectMs, connect);
  changed();
}

function after(ms: number, work: () => unknown): void {
  clearTimeout(timer);
  timer = setTimeout(work, ms);
}
