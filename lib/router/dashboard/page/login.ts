/** Logs in with a token, and logs out. The page does not keep the token. */
import type { Session } from "../types.ts";
import { call, changed, connect, logOut } from "./connection.ts";
import { type Child, h } from "./dom.ts";
import { empty, notice } from "./widgets.ts";

/** True if a user who may read already has asked for the form. */
let isOpen = false;
let refusal = "";

/** The end of a sentence that begins with what the user wants to do. */
export function loginStep(session: Session | undefined): string {
  return session?.hasTokens
    ? "log in as an operator."
    : 'log in with the command "conveyor dashboard".';
}

export function loginButton({ name, hasTokens, mayRead }: Session): Child {
  if (name !== undefined) {
    return h("button", { onclick: logOut }, `Log out ${name}`);
  }
  const onclick = (): void => {
    isOpen = !isOpen;
    changed();
  };
  return hasTokens && mayRead &&
    h("button", { onclick, "aria-expanded": `${isOpen}` }, "Log in");
}

export function loginForm({ hasTokens, mayRead }: Session): Child {
  if (mayRead && !isOpen) return false;
  if (!hasTokens) {
    return empty(
      'This address needs a login. Run "conveyor dashboard", and open its link.',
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
    await call("login", {}, { method: "POST", headers });
    isOpen = false;
    refusal = "";
  } catch (error) {
    refusal = (error as Error).message;
  }
  await connect();
}
