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
  /** True if the login has ended without a logout: by its age, a restart, or the end of its token. */
  hasLoginEnded?: boolean;
  /** Why the last logout has not ended the login. */
  logoutFailure?: string;
  /** True if the page was opened by a link that no longer logs in. */
  isLinkUsed?: boolean;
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

/** The router may or may not have done the action. */
export class LostAnswer extends Error {
  constructor() {
    super("The router's answer was lost, so the outcome is unknown.");
  }
}

/** A proxy answers with such a status if the router does not. */
const firstProxyStatus = 502;

/** Calls the router. Rejects with its reason if it refuses. */
export async function call<T>(
  path: string,
  route: Route = {},
  init: RequestInit = {},
): Promise<T> {
  const unanswered = (error: Error): never => {
    throw init.method === "POST" ? new LostAnswer() : error;
  };
  const response = await fetch(`api/${path}?${searchOf(route)}`, init).catch(
    unanswered,
  );
  if (response.ok) return await response.json().catch(unanswered);
  const { status } = response;
  if (status >= firstProxyStatus) {
    unanswered(
      new Error(`The proxy gets no answer from the router (${status})`),
    );
  }
  throw new Error(await response.text(), { cause: status });
}

/** Finds out what the browser may do, then watches. */
export async function connect(): Promise<void> {
  await readSession().then(begin, lost);
}

/** Ends the login, which is then no news to the user. */
export async function logOut(): Promise<void> {
  const page = location.pathname;
  const failure = await call("logout", { page }, { method: "POST" })
    .then(() => undefined, (error: Error) => error.message);
  await connect();
  live.hasLoginEnded = false;
  // A login that had ended before is refused a logout.
  if (failure === undefined || live.session?.name === undefined) {
    delete live.logoutFailure;
  } else live.logoutFailure = failure;
  changed();
}

function begin(session: Session): void {
  if (!isPresent(session)) {
    live.hasLoginEnded = live.session?.name !== undefined &&
      session.name === undefined;
    // The frame can have what only the earlier rights allow.
    delete live.frame;
    delete live.refusal;
    delete live.logoutFailure;
    if (live.session !== undefined) live.isLinkUsed = false;
    live.isLost = false;
  }
  if (!session.mayRead) live.isLost = false;
  live.session = session;
  watch();
  changed();
}

function isPresent(session: Session): boolean {
  return JSON.stringify(session) === JSON.stringify(live.session);
}

/** Begins again if the router gives the browser other rights by now. Resolves with true if so. */
async function followRights(): Promise<boolean> {
  const session = await readSession().catch(() => undefined);
  if (session === undefined || isPresent(session)) return false;
  begin(session);
  return true;
}

/** A browser that must log in gets its session with the status 401. */
async function readSession(): Promise<Session> {
  const response = await fetch("api/session");
  if (response.ok || response.status === 401) return await response.json();
  throw new Error(await response.text());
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
  // The rights can have changed while no stream was open. Later, a change ends the stream.
  stream.onopen = followRights;
  stream.onerror = async () => {
    const isRefused = opened.readyState === EventSource.CLOSED;
    opened.close();
    if (await followRights() || stream !== opened) return;
    if (isRefused && live.session?.only) await showRefusal(opened);
    else lost();
  };
  stream.onmessage = ({ data }) => {
    const { view, page } = live.route;
    if (route.view !== view || route.page !== page) scrollTo(0, 0);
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
