// Ranks search results. The weights are Sphinx's own, which gives most pages the same score and then sorts them by
// title. The bonus puts guides and runbooks before the reference, and the internals last.
globalThis.Scorer = {
  title: 15,
  partialTitle: 7,
  term: 5,
  partialTerm: 2,
  score([page, , , , score]) {
    if (/^(guide|operations|source\/deploy\/runbooks)\//.test(page)) return score + 2;
    if (page.startsWith("internals/decisions/")) return score - 12;
    return page.startsWith("reference/") ? score : score - 4;
  },
};
