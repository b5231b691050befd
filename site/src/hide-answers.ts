/** Where the browser remembers that the reader wants the lab answers hidden. */
export const HIDE_ANSWERS_KEY = 'zoowalk.hideAnswers';

/**
 * Runs before the first paint. The static HTML contains the answers, so CSS must conceal them until React takes over.
 *
 * The address that `npm run site 17` opens turns the setting on. It is then shortened, so that a reload does not undo the
 * reader's choice.
 */
export const hideAnswersScript = `try {
  if (location.search === '?hide-answers') {
    localStorage.setItem('${HIDE_ANSWERS_KEY}', 'true');
    history.replaceState(null, '', location.pathname + location.hash);
  }
  if (localStorage.getItem('${HIDE_ANSWERS_KEY}')) document.documentElement.dataset.hideAnswers = '';
} catch {}`;
