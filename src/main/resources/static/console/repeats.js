/** Keeps a double click, or a second Enter, from acting twice. */

/** The default double-click time of Windows and macOS. */
const DOUBLE_CLICK_MS = 500;

/** @type {{timeMs: number, x: number, y: number} | null} the last click that a button has received from a pointer */
let lastClick = null;

/**
 * Returns a listener that ignores events until the promise of its previous call has settled.
 *
 * @param {(event: Event) => unknown} listener
 * @return {(event: Event) => void}
 */
export function oneAtATime(listener) {
  let isBusy = false;
  return (event) => {
    const result = isBusy ? null : listener(event);
    if (result instanceof Promise) {
      isBusy = true;
      result.finally(() => {
        isBusy = false;
      });
    }
  };
}

/**
 * The first click may have finished its work already, and put another button in its place, such as Enable after Drain. So the
 * position identifies a double click, not the element. A button with `data-repeatable` takes every click.
 *
 * @param {MouseEvent} event
 */
function dropSecondClick(event) {
  const pressed = event.target instanceof Element && event.target.closest('button:not([data-repeatable])');
  const isFromPointer = event.detail > 0;
  if (!pressed || !isFromPointer) {
    return;
  }
  if (lastClick && event.timeStamp - lastClick.timeMs < DOUBLE_CLICK_MS && pressed.contains(document.elementFromPoint(lastClick.x, lastClick.y))) {
    event.preventDefault();
    event.stopImmediatePropagation();
  } else {
    lastClick = { timeMs: event.timeStamp, x: event.clientX, y: event.clientY };
  }
}

addEventListener('click', dropSecondClick, { capture: true });
