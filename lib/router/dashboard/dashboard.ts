/** The dashboard of a router: its page, the routes that the page calls, and the loop that keeps it live. */
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { pause } from "../../base/pause.ts";
import { onBeat } from "../../base/scheduler.ts";
import type { State } from "../../core/cluster/state/state.ts";
import type { Reach } from "../../core/net/access/reach.ts";
import type { CallContext } from "../../core/net/rpc/handler.ts";
import { audit } from "../handlers/audit.ts";
import { sentenceFor } from "../../core/net/access/shown_sentences.ts";
import { discardLetters, letterLines, listLetters } from "./cluster_letters.ts";
import { cancelReplay, listReplays, replayLetters } from "./cluster_replays.ts";
import { ProblemLists } from "./latest_problems.ts";
import { selectLetters } from "./letter_selection.ts";
import { surveyMs } from "./limits.ts";
import { LiveStreams } from "./live_streams.ts";
import { Logins, type LoginsParts, requireOwnOrigin } from "./logins.ts";
import { pageFiles } from "./page_files.ts";
import { passingRecords } from "./passing_records.ts";
import { type OwnRouter, Processes, type ProcessesParts } from "./processes.ts";
import { Query } from "./query.ts";
import { type LimitGuard, requestLimit } from "./request_limit.ts";
import {
  requireFileReader,
  requireOperator,
  requireViewer,
} from "./required_rights.ts";
import {
  json,
  loginPage,
  respond,
  toFirstPage,
  withCookie,
} from "./responses.ts";
import { isRoute, type Route } from "./route_names.ts";
import { stageFailures } from "./stage_failures.ts";
import { Survey } from "./survey.ts";
import { switchGroup, switchPipelines } from "./switches.ts";
import type { Session, StageFailures, Switched } from "./types.ts";
import { frameOf } from "./views.ts";

const linkPath = "/login";

const statuses: Partial<Record<Code, number>> = {
  [Code.InvalidArgument]: 400,
  [Code.Unauthenticated]: 401,
  [Code.PermissionDenied]: 403,
  [Code.NotFound]: 404,
  [Code.FailedPrecondition]: 409,
  [Code.ResourceExhausted]: 429,
};

export type DashboardParts = ProcessesParts & Omit<LoginsParts, "clock"> & {
  readonly guard: LimitGuard;
};

const rights = ["mayRead", "mayReadFiles", "mayOperate"] as const;

/** A request whose names are in the reach of its login. */
interface Call {
  readonly route: Route;
  readonly headers: Headers;
  readonly search: string;
  readonly query: Query;
  readonly session: Session;
  /** Undefined if the login is served everything. */
  readonly reach: Reach | undefined;
  /** For a stream: true while its login has the same rights and limits. */
  readonly isUnchanged: () => boolean;
}

export class Dashboard {
  readonly #closing = new AbortController();
  readonly #guard: LimitGuard;
  readonly #logins: Logins;
  readonly #own: OwnRouter;
  readonly #processes: Processes;
  readonly #state: State;
  readonly #streams: LiveStreams;
  readonly #survey: Survey;
  readonly #running: Promise<void>;

  constructor(parts: DashboardParts) {
    const clock = systemClock;
    const processes = this.#processes = new Processes(
      parts,
      this.#closing.signal,
    );
    const { state } = parts.replicated;
    this.#state = state;
    this.#guard = parts.guard;
    this.#own = parts.own;
    const survey = new Survey({
      state,
      clock,
      processes: () => processes.refresh(),
    });
    this.#survey = survey;
    const problems = new ProblemLists(
      (reach) => processes.problems(reach),
      clock,
    );
    this.#logins = new Logins({ ...parts, clock });
    parts.guard.access.onNewTokens = () => this.#logins.endRevoked();
    this.#streams = new LiveStreams((search, reach) =>
      frameOf(
        { ...parts, survey, processes, problems },
        new Query(search),
        reach,
      )
    );
    this.#running = this.#run(survey, problems);
  }

  /** Answers a request. Undefined if the dashboard has no such route. */
  async answer(request: Request): Promise<Response | undefined> {
    try {
      return await this.#route(request);
    } catch (error) {
      if (!(error instanceof ConveyorError)) throw error;
      return respond(
        "text/plain",
        `${error.message}\n`,
        statuses[error.code] ?? 500,
      );
    }
  }

  /** The path of a link that logs in once, with the rights of `token`. */
  newLink(token: string): string {
    return `${linkPath}?code=${this.#logins.newCode(token)}`;
  }

  /** Ends the live streams and the surveys. Idempotent. */
  async close(): Promise<void> {
    this.#closing.abort();
    this.#streams.close();
    await this.#processes.close();
    await this.#running;
  }

  async #route(request: Request): Promise<Response | undefined> {
    const { method } = request;
    const { host, pathname, search } = new URL(request.url);
    // A live stream reads the headers after the request has ended.
    const headers = new Headers(request.headers);
    // HTTP/2 has the host only in the URL.
    if (!headers.has("host")) headers.set("host", host);
    const session = this.#logins.sessionOf(headers), query = new Query(search);
    const isStranger = session.name === undefined && !session.mayRead;
    const file = pageFiles[pathname];
    if (file && (method === "GET" || method === "HEAD")) {
      if (isStranger && pathname === "/") return loginPage();
      return respond(file.type, file.text, isStranger ? 401 : 200);
    }
    if (method === "GET" && pathname === linkPath) {
      return this.#openLink(headers, query.text("code"));
    }
    const route = `${method} ${pathname}`;
    if (!isRoute(route)) return undefined;
    if (isStranger) {
      // The page learns from this answer how a user can log in.
      if (route === "GET /api/session") return json(session, 401);
      const logsIn = route === "POST /api/login" &&
        headers.has("authorization");
      if (!logsIn) requireViewer(session);
    }
    if (method === "POST") requireOwnOrigin(headers);
    const { reach, holds } = requestLimit(this.#guard, route, query, session);
    const isUnchanged = (): boolean => {
      const now = this.#logins.sessionOf(headers);
      return rights.every((right) => now[right] === session[right]) &&
        holds(now);
    };
    const call = { route, headers, search, query, session, reach, isUnchanged };
    try {
      return await this.#serve(call);
    } catch (error) {
      if (!(error instanceof ConveyorError) || error.related.length === 0) {
        throw error;
      }
      const { code, message, related } = error;
      throw new ConveyorError(code, sentenceFor(message, related, reach));
    }
  }

  /** For a used link, a browser gets the page, which says how to go on. */
  #openLink(headers: Headers, code: string): Response {
    const isBrowser = headers.get("accept")?.includes("text/html");
    if (isBrowser && !this.#logins.hasCode(code)) return loginPage();
    return toFirstPage(this.#logins.logInOnce(headers, code));
  }

  async #serve(call: Call): Promise<Response> {
    const { route, headers, query, session } = call;
    switch (route) {
      case "GET /api/session":
        return json(session);
      case "POST /api/login":
        return withCookie(this.#logins.logIn(headers, query.text("page")));
      case "POST /api/logout":
        return withCookie(this.#logins.logOut(headers, query.text("page")));
      case "GET /api/live":
        return respond("text/event-stream", this.#live(call));
      case "GET /api/records":
        return respond(
          "text/event-stream",
          passingRecords(
            this.#own,
            query,
            this.#operator(call),
            call.isUnchanged,
          ),
        );
      case "GET /api/errors":
        return json(await this.#failures(call));
      case "GET /api/readers": {
        const { reach } = this.#operator(call);
        const action = query.text("action") === "resume" ? "resume" : "pause";
        const asked = { pipeline: query.text("pipeline"), action } as const;
        return json(switchGroup(this.#state, this.#own.admin, asked, reach));
      }
      case "POST /api/pause":
      case "POST /api/resume":
        return json(await this.#switch(call));
      case "POST /api/aside":
        return json(await this.#setAside(call));
      case "GET /api/file": {
        requireFileReader(session);
        const { pipelineText } = await import("./pipeline_text.ts");
        return json(pipelineText(this.#state, query, session));
      }
      case "GET /api/letters":
      case "GET /api/download":
      case "GET /api/replays":
      case "POST /api/replay":
      case "POST /api/cancel":
      case "POST /api/discard":
        return await this.#letters(call);
    }
  }

  #live(
    { search, session, reach, isUnchanged }: Call,
  ): ReadableStream<Uint8Array> {
    requireViewer(session);
    // A condition is a part of the file, and an error can quote a record. So the frames depend on the rights.
    const view = new URLSearchParams(search);
    view.set("files", `${session.mayReadFiles}`);
    view.set("words", `${session.mayOperate}`);
    return this.#streams.open(`${view}`, isUnchanged, reach);
  }

  /** An error can quote a record, so errors need the same role as dead letters. */
  #failures({ query, session, reach }: Call): Promise<StageFailures> {
    requireOperator(session);
    const { traffic } = this.#survey;
    return stageFailures(this.#state, this.#processes, traffic, query, reach);
  }

  /** The context of an operator's call. Throws for any other browser. */
  #operator({ session, reach }: Call): CallContext {
    requireOperator(session);
    const { signal } = this.#closing, caller = session.name;
    return { signal, metadata: {}, caller, reach, peer: "dashboard" };
  }

  async #switch(call: Call): Promise<Switched> {
    const by = this.#operator(call);
    const asked = {
      pipeline: call.query.text("pipeline"),
      action: call.route === "POST /api/resume" ? "resume" : "pause",
      readers: call.query.integer("readers"),
    } as const;
    const { admin } = this.#own;
    const switched = await switchPipelines(this.#state, admin, asked, by);
    await this.#streams.update();
    return switched;
  }

  #setAside(call: Call): Promise<object> {
    const by = this.#operator(call), { query } = call;
    return this.#own.letters.setAside({
      pipelineId: query.text("pipeline"),
      recordName: query.text("record"),
    }, by);
  }

  async #letters(call: Call): Promise<Response> {
    const by = this.#operator(call), { query, reach } = call;
    const search = auditedSearch(call.search);
    const processes = this.#processes, { signal } = this.#closing;
    switch (call.route) {
      case "GET /api/replays":
        return json(await listReplays(processes, query, by));
      case "POST /api/replay":
        return json(await replayLetters(processes, query, by, { search }));
      case "POST /api/cancel":
        return json(await cancelReplay(processes, query, by));
      case "POST /api/discard": {
        const tally = await discardLetters(processes, query, signal, reach);
        const { discarded } = tally;
        audit(by, "letters discard", { search, discarded });
        return json(tally);
      }
      case "GET /api/download": {
        const selection = await selectLetters(processes, query, signal, reach);
        const lines = letterLines(processes, selection, signal, reach);
        const file = respond("application/jsonl", ReadableStream.from(lines));
        const disposition = 'attachment; filename="dead-letters.jsonl"';
        file.headers.set("content-disposition", disposition);
        return file;
      }
      default:
        return json(await listLetters(processes, query, signal, reach));
    }
  }

  async #run(survey: Survey, problems: ProblemLists): Promise<void> {
    const { signal } = this.#closing;
    while (true) {
      await pause(surveyMs, signal, onBeat());
      if (signal.aborted) return;
      const { isWatched } = this.#streams;
      if (!survey.isDue(isWatched)) continue;
      // A fault of the dashboard must not stop the router.
      await Promise.all([
        survey.run(isWatched),
        isWatched && problems.refresh(),
      ])
        .catch((error) => log.error("Dashboard survey failed", { error }));
      await this.#streams.update();
    }
  }
}

/** The text of a search can name a person, whom the log must not keep. */
function auditedSearch(search: string): string {
  const parameters = new URLSearchParams(search);
  if (parameters.has("find")) parameters.set("find", "hidden");
  return `?${parameters}`;
}
