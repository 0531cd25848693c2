/** The release before charters, which had no version number of its own. */
export const PRECHARTER_COMMIT = "6650e65";
