// Finds what is cut off or covered in a page.

export const SIZES = [
  { name: 'laptop', width: 1366, height: 768 },
  { name: 'small projector', width: 1366, height: 768, projects: true },
  { name: 'large projector', width: 1920, height: 1080, projects: true },
  { name: 'phone', width: 390, height: 750, scrolls: true },
];

/** Shows the page in a size, and returns what is wrong with it. */
export async function flawsOf(page, { width, height, projects = false, scrolls = false }) {
  if (page.viewport().width !== width || page.viewport().height !== height)
    await page.setViewport({ width, height });
  return page.evaluate(findFlaws, projects, scrolls);
}

/** Runs in the page. */
function findFlaws(projects, scrolls) {
  session.screen.project(projects);
  scrollTo(0, 0);
  const flaws = [];
  const all = (selector) =>
    [...document.querySelectorAll(selector)].filter((element) => element.checkVisibility());

  for (const box of all('html, .panel, .scroll, button')) {
    const mayBeLong = scrolls && box === document.documentElement;
    if (box.scrollWidth > box.clientWidth + 1) flaws.push(`too wide: ${box.className || box.tagName}`);
    if (box.scrollHeight > box.clientHeight + 1 && !mayBeLong)
      flaws.push(`too long: ${box.className || box.tagName}`);
  }

  const parts = all(
    'h1, button, select, output, .panel p, .caption strong, td.has, .server > text, .disc, ' +
      '.gauge, .breaker circle',
  )
    .map((element) => ({
      element,
      name: element.textContent || element.parentNode.textContent,
      box: element.getBoundingClientRect(),
    }))
    .filter(({ box }) => box.width > 0);
  for (const [place, { element, name, box }] of parts.entries()) {
    const frame = (element.closest('svg, .panel') ?? document.body).getBoundingClientRect();
    const beyond = Math.max(
      frame.left - box.left,
      box.right - frame.right,
      frame.top - box.top,
      box.bottom - frame.bottom,
    );
    if (beyond > 1) flaws.push(`cut off: ${name}`);
    if (element.closest('.lesson, .stage, .controls, .in-lesson td') && box.bottom > innerHeight)
      flaws.push(`not on the first screen: ${name}`);

    for (const other of parts.slice(0, place)) {
      const across = Math.min(box.right, other.box.right) - Math.max(box.left, other.box.left);
      const down = Math.min(box.bottom, other.box.bottom) - Math.max(box.top, other.box.top);
      // The boxes of two lines of text overlap a little.
      if (across > 1 && down > Math.min(box.height, other.box.height) / 5)
        flaws.push(`${name} covers ${other.name}`);
    }
  }
  return flaws;
}

/** The texts on the stage that are too small, cut off, or covered by another. */
export function flawsOfLabels(page) {
  return page.$$eval('.server text, .client > .role, .gauge', (all) => {
    const flaws = [];
    const texts = all.filter((text) => text.textContent);
    for (const [place, text] of texts.entries()) {
      const pixels = parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM().a;
      if (Math.round(pixels) < 11) flaws.push(`${pixels} px: ${text.textContent}`);

      const box = text.getBoundingClientRect();
      const frame = text.ownerSVGElement.getBoundingClientRect();
      const beyond = Math.max(
        frame.left - box.left,
        box.right - frame.right,
        frame.top - box.top,
        box.bottom - frame.bottom,
      );
      if (beyond > 1) flaws.push(`cut off: ${text.textContent}`);

      for (const other of texts.slice(0, place).filter((it) => it.parentNode !== text.parentNode)) {
        const { left, right, top, bottom } = other.getBoundingClientRect();
        if (box.left < right && left < box.right && box.top + 3 < bottom && top + 3 < box.bottom)
          flaws.push(`${text.textContent} covers ${other.textContent}`);
      }
    }
    return flaws;
  });
}
