// A subject: one of its versions, or how that differs from another.
import type { JSX } from "preact";
import { useCallback, useMemo } from "preact/hooks";
import { amend, Link, useAddress } from "../address";
import { CopyButton } from "../ui/copy";
import { count, counted, indented, printable } from "../ui/format";
import { LongText } from "../ui/long";
import { Facts, Loaded, Title } from "../ui/page";
import { type Subject, typeOf, useSubject, useVersion, type Version } from "./api";
import { differenceOf } from "./difference";

export const VersionLink = ({
  subject,
  version,
}: Pick<Version, "subject" | "version">): JSX.Element => (
  <Link to={{ page: "schemas", subject, version: `${version}` }}>
    {printable(subject)}, version {version}
  </Link>
);

const textOf = ({ schema }: Version): string => indented(schema) ?? schema.trimEnd();

/** Two versions may differ in nothing but their references. */
const withReferences = (version: Version): string =>
  (version.references ?? [])
    .map((to) => `// ${to.name}: ${to.subject}, version ${to.version}\n`)
    .join("") + textOf(version);

const coloured = (text: string): (JSX.Element | string)[] =>
  text
    .split(/(?<=\n)/)
    .map((line) =>
      line.startsWith("+ ") ? <ins>{line}</ins> : line.startsWith("- ") ? <del>{line}</del> : line,
    );

function Difference({ older, newer }: { older: string; newer: string }): JSX.Element {
  const lines = useMemo(() => differenceOf(older, newer), [older, newer]);
  const upTo = useCallback(() => lines.join("\n"), [lines]);
  const marked = (mark: string): number => lines.filter(([first]) => first === mark).length;
  return (
    <>
      <p role="status" class="dim">
        {counted(marked("+"), "line")} added, {count(marked("-"))} removed
      </p>
      <LongText upTo={upTo} class="schema card" mark={coloured} />
    </>
  );
}

function Text({ version }: { version: Version }): JSX.Element {
  const upTo = useCallback(() => textOf(version), [version.schema]);
  return (
    <>
      {version.references?.map((to) => (
        <p>
          <code>{printable(to.name)}</code> is <VersionLink {...to} />
        </p>
      ))}
      <LongText upTo={upTo} class="schema card" />
    </>
  );
}

function Versions({ subject, about }: { subject: string; about: Subject }): JSX.Element {
  const address = useAddress();
  const number = Number(address.version) || about.live.at(-1) || about.versions.at(-1);
  const other = Number(address.against) || undefined;
  const [shown, against] = [useVersion(subject, number), useVersion(subject, other)];
  const live = new Set(about.live);
  const options = about.versions.map((n) => (
    <option value={n}>{`Version ${n}${live.has(n) ? "" : " (deleted)"}`}</option>
  ));
  const { answer } = shown;
  return (
    <>
      <Facts
        facts={{
          Type: [answer && typeOf(answer)],
          Id: [answer && `${answer.id}`],
          Compatibility: [about.level],
          Mode: [about.mode],
        }}
      />
      <div class="tools">
        <select
          aria-label="Version"
          value={number}
          onChange={(event) => amend({ version: event.currentTarget.value })}
        >
          {options}
        </select>
        <select
          aria-label="Compare with"
          value={other ?? ""}
          onChange={(event) => amend({ against: event.currentTarget.value })}
        >
          <option value="">Compare with…</option>
          {options}
        </select>
        {answer && <CopyButton label="Copy schema" text={() => answer.schema} />}
      </div>
      <Loaded from={shown}>
        {(version) =>
          other ? (
            <Loaded from={against}>
              {(second) => {
                const [older, newer] =
                  second.version < version.version ? [second, version] : [version, second];
                return <Difference older={withReferences(older)} newer={withReferences(newer)} />;
              }}
            </Loaded>
          ) : (
            <Text version={version} />
          )
        }
      </Loaded>
    </>
  );
}

export function SubjectPage({ subject }: { subject: string }): JSX.Element {
  const polled = useSubject(subject);
  return (
    <>
      <Title text={subject} up={["Schemas", { page: "schemas" }]} />
      <Loaded from={polled}>{(about) => <Versions subject={subject} about={about} />}</Loaded>
    </>
  );
}
