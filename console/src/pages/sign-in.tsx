// The sign-in page, and the corner of the frame that shows who is signed in.
import { useState } from "preact/hooks";
import { allows } from "../api/access";
import { failureOf } from "../api/call";
import { goToProvider, type Session, signInWithPassword, signOut } from "../api/session";
import type { Access } from "../api/types";
import { Field } from "../ui/action";
import { printable } from "../ui/format";
import { Problems, Title } from "../ui/page";

export function SignIn(props: { session?: Session; problem?: string }) {
  const [problem, setProblem] = useState(props.problem);
  const [isBusy, setBusy] = useState(false);
  const hasProvider = props.session?.hasProvider;
  const attempt = (step: Promise<void>) => {
    setBusy(true);
    step.catch((error) => setProblem(failureOf(error).message)).finally(() => setBusy(false));
  };
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const values = new FormData(event.currentTarget as HTMLFormElement);
    attempt(signInWithPassword(String(values.get("user")), String(values.get("password"))));
  };
  return (
    <div class="sign-in">
      <Title text="Sign in" />
      {problem && <Problems problems={[problem]} />}
      {hasProvider && (
        <button class="primary" disabled={isBusy} onClick={() => attempt(goToProvider())}>
          Continue with single sign-on
        </button>
      )}
      <form class="card" onSubmit={submit}>
        <Field label="User" name="user" autocomplete="username" />
        <Field
          label="Password"
          name="password"
          type="password"
          autocomplete="current-password"
          required
        />
        <button class={hasProvider ? undefined : "primary"} disabled={isBusy}>
          Sign in
        </button>
      </form>
      {!hasProvider && (
        <p class="dim">
          If the cluster has no users, the password is the value of{" "}
          <code>rollway.http.rpc.token</code>. A container takes it from{" "}
          <code>CONSOLE_PASSWORD</code>, or prints it at its start (<code>docker logs</code>).
        </p>
      )}
    </div>
  );
}

/** Without `onSignIn`, the sign-in page is already shown. */
export function Who(props: { access?: Access; session?: Session; onSignIn?: () => void }) {
  const { access, session, onSignIn } = props;
  const [problem, setProblem] = useState("");
  const leave = () => signOut().catch((error) => setProblem(failureOf(error).message));
  const mayGainRights =
    session && !session.signedIn && !access?.user && !allows(access, "cluster:alter");
  return (
    <>
      {access?.user && (
        <span class="dim wide" title={session?.groups && `Groups: ${session.groups}`}>
          {printable(access.user)}
        </span>
      )}
      {problem && <span role="alert">Still signed in: {problem}</span>}
      {session?.signedIn && onSignIn && <button onClick={leave}>Sign out</button>}
      {mayGainRights && onSignIn && <button onClick={onSignIn}>Sign in</button>}
    </>
  );
}
