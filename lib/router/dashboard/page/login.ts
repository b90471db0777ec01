/** Logs in with a token, and logs out. The page does not keep the token. */
import type { Session } from "../types.ts";
import { call, changed, connect, live, logOut } from "./connection.ts";
import { type Child, h } from "./dom.ts";
import { command, empty, notice } from "./widgets.ts";

/** True if a user who may read already has asked for the form. */
let isOpen = false;
let refusal = "";

/** The end of a sentence that begins with what the user wants to do. */
export function loginStep(
  session: Session | undefined,
  role: "an operator" | "a viewer" = "an operator",
): Child {
  if (session === undefined) return false;
  const login = session.hasTokens ? `log in as ${role}: ` : "log in: ";
  return [login, commandStep(session)];
}

export function otherTokenStep(session: Session): Child {
  return ["To log in with another token, ", commandStep(session)];
}

function commandStep({ hasTokens, loginCommand }: Session): Child {
  return [
    "run ",
    command(loginCommand),
    hasTokens
      ? [" with the token in ", command("--bearer-token")]
      : " on the router's machine",
    ", and open its link.",
  ];
}

/** The router answers a link with the page only if the link does not log in. */
export function noteUsedLink(): void {
  if (!location.pathname.endsWith("/login")) return;
  live.isLinkUsed = true;
  history.replaceState(null, "", `./${location.hash}`);
}

export function loginNotices(session: Session): Child {
  const { hasLoginEnded, isLinkUsed, logoutFailure } = live;
  const step = [
    session.hasTokens ? "To log in, type a token, or " : "To log in, ",
    commandStep(session),
  ];
  return [
    hasLoginEnded && notice("warn", "Your login has ended. ", step),
    isLinkUsed && notice(
      "warn",
      "This link was used, or is too old. ",
      session.name === undefined
        ? step
        : `You are still logged in as ${session.name}.`,
    ),
    logoutFailure !== undefined && notice(
      "bad",
      'You may still be logged in. Press "Log out" again. ',
      logoutFailure,
    ),
  ];
}

export function loginButton({ name, mayRead }: Session): Child {
  if (name !== undefined) {
    return h("button", { onclick: logOut }, `Log out ${name}`);
  }
  const onclick = (): void => {
    isOpen = !isOpen;
    changed();
  };
  return mayRead &&
    h("button", { onclick, "aria-expanded": `${isOpen}` }, "Log in");
}

export function loginForm(session: Session): Child {
  const { name, hasTokens, mayRead } = session;
  if (mayRead && (!isOpen || name !== undefined)) return false;
  if (!hasTokens) {
    return empty(
      mayRead ? "To log in, " : "This address needs a login: ",
      commandStep(session),
    );
  }
  return h(
    "form.card.login",
    { onsubmit: logIn },
    h("h1", {}, "Log in"),
    h("label", { for: "token" }, "Token of a viewer or an operator"),
    h("input", {
      id: "token",
      name: "token",
      type: "password",
      autocomplete: "current-password",
      required: true,
      autofocus: true,
    }),
    h("div", { role: "alert" }, refusal && notice("bad", refusal)),
    h("button", {}, "Continue"),
    h("p.dim", {}, "Or ", commandStep(session)),
  );
}

async function logIn(event: Event): Promise<void> {
  event.preventDefault();
  const token = `${new FormData(event.target as HTMLFormElement).get("token")}`;
  try {
    // A header cannot carry other characters.
    if (!/^[ -~]*$/.test(token.trim())) {
      throw new Error(
        "Cannot log in: a token has only ASCII characters. Copy it again",
      );
    }
    const headers = { authorization: `Bearer ${token.trim()}` };
    const page = location.pathname;
    await call("login", { page }, { method: "POST", headers });
    isOpen = false;
    refusal = "";
  } catch (error) {
    refusal = (error as Error).message;
  }
  await connect();
}
