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
  run: (values: Values) => Promise<string | undefined>;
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
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    if (busy) return;
    setBusy(true);
    setProblems([]);
    try {
      const form = new FormData(event.currentTarget as HTMLFormElement);
      const done = await props.run(Object.fromEntries(form) as Values);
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
  const [open, setOpen] = useState(false);
  const access = useAccess();
  if (access?.whyNoChanges || !allows(access, ...[props.needs].flat())) return null;
  return (
    <>
      <button
        class={props.confirm ? "danger" : props.primary ? "primary" : ""}
        aria-label={props.label}
        onClick={() => {
          props.onEdit?.();
          setOpen(true);
        }}
      >
        {props.text ?? props.label}
      </button>
      {open && <Dialog {...props} close={() => setOpen(false)} />}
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
          <option value={value}>{text}</option>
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
