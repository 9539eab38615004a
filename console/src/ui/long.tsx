// Text of any length, a part at a time: a browser needs seconds to lay out a megabyte.
import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { printable } from "./format";

const PART = 20000;

interface Props {
  /** Gives the text, or at least so many characters of it. Keep it the same between renders. */
  upTo: (characters: number) => string;
  class?: string;
  mark?: (text: string) => ComponentChildren;
}

/** Not between the halves of a character. */
const cutAt = (text: string, at: number) => at + +/[\udc00-\udfff]/.test(text.charAt(at));

export function LongText({ upTo, mark = (text) => text, ...props }: Props) {
  const [place, setPlace] = useState({ upTo, part: 0 });
  const part = place.upTo === upTo ? place.part : 0;
  const text = useMemo(() => upTo((part + 1) * PART + 2), [upTo, part]);
  const [from, to] = [cutAt(text, part * PART), cutAt(text, (part + 1) * PART)];
  const hasMore = text.length > to;
  const step = (by: number, can: boolean, label: string) => (
    <button aria-disabled={!can} onClick={() => can && setPlace({ upTo, part: part + by })}>
      {label}
    </button>
  );
  return (
    <>
      {(part > 0 || hasMore) && (
        <div class="tools parts">
          <span role="status" class="dim">
            Too long to show at once. Part {part + 1}
            {hasMore ? "" : ", the last"}:
          </span>
          {step(-1, part > 0, "Previous")}
          {step(1, hasMore, "Next")}
        </div>
      )}
      {text && <pre class={props.class}>{mark(printable(text.slice(from, to)))}</pre>}
    </>
  );
}
