// Keeps the rows of a live list still, so that one can be read and clicked.
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

const LOOK_MS = 150;

function isInUse(selector: string): boolean {
  const list = document.querySelector(selector);
  return !!list && (list.matches(":hover") || list.scrollTop > 0);
}

/**
 * Gives `value`, or what it was when the user paused, or began to point at or scroll the list with
 * that selector. `control` is the button for a pause.
 */
export function useHeld<T>(value: T, isLive: boolean, selector: string) {
  const [isPaused, setPaused] = useState(false);
  const [, setInUse] = useState(false);
  const kept = useRef(value);
  useEffect(() => {
    if (!isLive) return setPaused(false);
    const timer = setInterval(() => setInUse(isInUse(selector)), LOOK_MS);
    return () => clearInterval(timer);
  }, [isLive]);
  const wasLive = useRef(false);
  if (!isLive || !wasLive.current || !(isPaused || isInUse(selector))) kept.current = value;
  wasLive.current = isLive;
  const control: JSX.Element | false = isLive && (
    <>
      {isPaused && <span class="dim">Paused</span>}
      {kept.current !== value && !isPaused && <span class="dim">Held while you read</span>}
      <button aria-pressed={isPaused} onClick={() => setPaused(!isPaused)}>
        Pause
      </button>
    </>
  );
  return { held: kept.current, control };
}
