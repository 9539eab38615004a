// Signing in and out. The broker keeps the session, and its cookie is hidden from scripts.
import { answerOf, send } from "./call";
import { usePolled } from "./poll";

const PAUSE_MS = 30000;
const PLACE_KEY = "place-before-sign-in";

export interface Session {
  signedIn: boolean;
  groups: string;
  hasProvider: boolean;
}

export const useSession = () =>
  usePolled(
    "session",
    async (signal) => (await (await answerOf(send("session", { signal }))).json()) as Session,
    () => PAUSE_MS,
  ).answer;

const post = (path: string, headers?: HeadersInit) =>
  answerOf(send(path, { method: "POST", headers }));

/** The provider sends the browser back to the console's own address. */
const withRedirect = (params: URLSearchParams) => {
  params.set("redirect_uri", new URL(".", location.href).href);
  return params;
};

// Each of these loads the page again, so that nothing of the previous user stays on it.

export async function signInWithPassword(user: string, password: string) {
  const bytes = new TextEncoder().encode(`${user}:${password}`);
  await post("sign-in", { Authorization: `Basic ${btoa(String.fromCharCode(...bytes))}` });
  location.reload();
}

export async function signOut() {
  await post("sign-out");
  location.reload();
}

export async function goToProvider() {
  const response = await post(`oidc-begin?${withRedirect(new URLSearchParams())}`);
  sessionStorage.setItem(PLACE_KEY, location.search);
  location.assign((await response.json()).url);
}

/** Completes the sign-in if the provider has sent the browser here, and restores the address. */
export async function returnFromProvider() {
  const params = new URLSearchParams(location.search);
  if (!params.has("state") || !(params.has("code") || params.has("error"))) return;
  history.replaceState(null, "", location.pathname + (sessionStorage.getItem(PLACE_KEY) ?? ""));
  sessionStorage.removeItem(PLACE_KEY);
  await post(`oidc-finish?${withRedirect(params)}`);
}
