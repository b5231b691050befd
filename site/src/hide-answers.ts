/** Where the browser remembers that the reader wants the lab answers hidden. */
export const HIDE_ANSWERS_KEY = 'zoowalk.hideAnswers';

/**
 * Runs before the first paint. The static HTML contains the answers, so CSS must conceal them until React takes over.
 *
 * A lab's page turns the setting on here too, because its links work before React does. So does the address that
 * `npm run site 17` opens, which is then shortened, so that a reload does not undo the reader's choice.
 */
export const hideAnswersScript = `try {
  if (location.search === '?hide-answers' || /\\/labs\\/\\d\\d-[^/]+(\\/editor|\\/steps\\/[^/]+)?\\/?$/.test(location.pathname))
    localStorage.setItem('${HIDE_ANSWERS_KEY}', 'true');
  if (location.search === '?hide-answers') history.replaceState(null, '', location.pathname + location.hash);
  if (localStorage.getItem('${HIDE_ANSWERS_KEY}')) document.documentElement.dataset.hideAnswers = '';
} catch {}`;
