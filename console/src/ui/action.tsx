// A button that changes something, after a dialog. It is not there for who may not change.
import type { ComponentChildren, JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { allows, type Right, useAccess } from "../api/access";
import { Failure, mistake } from "../api/call";
import { refresh } from "../api/poll";
import { printable } from "./format";
import { Problems } from "./page";

const UNSURE = "There was no response. The change may have been made: check before you try again.";

export type Values = Record<string, string | undefined>;

export interface Submission {
  /** The fields that differ from what they were when the dialog opened. */
  changed: Values;
  /** Aborted when the dialog closes. */
  signal: AbortSignal;
}

/** For a dialog that changes settings. */
export function someChange({ changed }: Submission): Values {
  if (!Object.keys(changed).length) throw mistake("Nothing was changed.");
  return changed;
}

const valuesOf = (form?: HTMLFormElement | null) =>
  Object.fromEntries(new FormData(form ?? undefined)) as Values;

interface Props {
  label: string;
  /** One of them is enough. */
  needs: Right | Right[];
  title?: string;
  /** The button's text, where that is shorter than its label. */
  text?: string;
  submit?: string;
  primary?: boolean;
  /** For what cannot be undone: the name that has to be typed first. */
  confirm?: string;
  /** Gives a sentence that says what was done, or nothing to keep the dialog open. */
  run: (values: Values, dialog: Submission) => Promise<string | undefined>;
  /**
   * The dialog follows its props while it is open. Otherwise it keeps those that it was opened
   * with, so that news from the broker changes neither its fields nor what its button does.
   */
  live?: boolean;
  onOpen?: () => void;
  onEdit?: () => void;
  children?: ComponentChildren;
}

/** The style sheet takes it out of sight after some seconds. */
function announce(text: string) {
  const line = Object.assign(document.createElement("p"), { textContent: printable(text) });
  document.getElementById("notices")?.replaceChildren(line);
}

function Dialog({ label, title = label, confirm, close, ...props }: Props & { close: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [typed, setTyped] = useState("");
  const [busy, setBusy] = useState(false);
  const [problems, setProblems] = useState<string[]>([]);
  const first = useRef<Values>({});
  const [closing] = useState(() => new AbortController());
  useLayoutEffect(() => {
    dialog.current?.showModal();
    first.current = valuesOf(dialog.current?.querySelector("form"));
    return () => closing.abort();
  }, []);
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    if (busy) return;
    setBusy(true);
    setProblems([]);
    try {
      const values = valuesOf(event.currentTarget as HTMLFormElement);
      const changed = Object.fromEntries(
        Object.entries(values).filter(([key, value]) => value !== (first.current[key] ?? "")),
      );
      const done = await props.run(values, { changed, signal: closing.signal });
      if (done) {
        announce(done);
        dialog.current?.close();
      }
    } catch (error) {
      setProblems([error instanceof Failure ? error.message : UNSURE]);
    }
    setBusy(false);
    refresh();
  };
  const name = printable(confirm ?? "");
  return (
    <dialog ref={dialog} class="action" aria-label={title} onClose={close}>
      <form onSubmit={submit} onInput={props.onEdit} aria-busy={busy}>
        <h2>{printable(title)}</h2>
        {props.children}
        {name && (
          <Field
            label={`Type ${name} to confirm`}
            onInput={(event) => setTyped(event.currentTarget.value)}
          />
        )}
        <Problems problems={problems} />
        <div class="buttons">
          <button type="button" onClick={() => dialog.current?.close()}>
            Cancel
          </button>
          <button class={`primary ${name && "danger"}`} disabled={typed !== name}>
            {props.submit ?? label}
          </button>
        </div>
      </form>
    </dialog>
  );
}

export function Action(props: Props) {
  const [opened, setOpened] = useState<Props>();
  const access = useAccess();
  if (access?.whyNoChanges || !allows(access, ...[props.needs].flat())) return null;
  return (
    <>
      <button
        class={props.confirm ? "danger" : props.primary ? "primary" : ""}
        aria-label={props.label}
        onClick={() => {
          props.onOpen?.();
          setOpened(props);
        }}
      >
        {props.text ?? props.label}
      </button>
      {opened && <Dialog {...(props.live ? props : opened)} close={() => setOpened(undefined)} />}
    </>
  );
}

export const Field = ({ label, ...input }: { label: string } & JSX.IntrinsicElements["input"]) => (
  <label>
    {label}
    <input autocomplete="off" autocapitalize="off" spellcheck={false} {...input} />
  </label>
);

export const Lines = ({
  label,
  ...area
}: { label: string } & JSX.IntrinsicElements["textarea"]) => (
  <label>
    {label}
    <textarea rows={3} spellcheck={false} {...area} />
  </label>
);

/** `options` has the texts by their values, or is a list of both. `first` is chosen at first. */
export function Choice({
  label,
  options,
  first,
  ...select
}: {
  label: string;
  options: string[] | Record<string, string>;
  first?: string;
} & JSX.IntrinsicElements["select"]) {
  const entries = Array.isArray(options) ? options.map((o) => [o, o]) : Object.entries(options);
  const box = useRef<HTMLSelectElement>(null);
  useLayoutEffect(() => {
    if (first && box.current) box.current.value = first;
  }, []);
  return (
    <label>
      {label}
      <select ref={box} {...select}>
        {entries.map(([value, text]) => (
          <option key={value} value={value}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}

/** Lines of NAME=VALUE. */
export const pairsOf = (text = "") =>
  text
    .split(/\r?\n/)
    .filter((line) => line.trim())
    .map((line): [string, string] => {
      const at = line.indexOf("=");
      if (at < 1) throw mistake(`"${line}" is not NAME=VALUE.`);
      return [line.slice(0, at).trim(), line.slice(at + 1).trim()];
    });
