import type { ReactNode } from "react";
import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { type FormErrors, Section, TagsField, TextAreaField } from "../../kit";
import { AdminFields } from "../../kit/rights";

type Notices = Schemas["Number"]["missed_calls"];

const TEXT_MAX = 306;

export const noticeErrors = (notices: Notices, hasSms: boolean): FormErrors => ({
  "missed_calls.text":
    hasSms && [...(notices?.text ?? "")].length > TEXT_MAX && t("Use up to {most} characters.", { most: TEXT_MAX }),
});

/** The API refuses a text for a number without SMS. */
export const noticesBody = (notices: Notices, hasSms: boolean): Notices =>
  notices && { emails: notices.emails, text: hasSms ? notices.text : undefined };

export function MissedCallsSection({ hasSms }: { hasSms: boolean }): ReactNode {
  return (
    <AdminFields>
      <Section
        title={t("Missed calls")}
        description={t("What happens after a call to this number has reached nobody.")}
      >
        <TagsField
          name="missed_calls.emails"
          label={t("Send an e-mail to")}
          description={t("A caller who leaves a message causes only the voicemail's e-mail.")}
          placeholder={t("Add an address")}
        />
        <TextAreaField
          name="missed_calls.text"
          label={t("Text the caller")}
          description={
            hasSms
              ? t("Only domestic mobiles get it, at most once a day, and not after STOP. It costs the same as an SMS.")
              : t("Turn on SMS for this number first.")
          }
          placeholder={hasSms ? t("No text is sent") : undefined}
          disabled={!hasSms}
        />
      </Section>
    </AdminFields>
  );
}
