import { Button, FileButton, Group, Image, Input } from "@mantine/core";
import { Upload } from "lucide-react";
import { useState } from "react";
import { useField } from "../../kit";

const MAX_BYTES = 48 * 1024;
/** Three times the size at which the header shows a logo. */
const [MAX_WIDTH, MAX_HEIGHT] = [288, 84];

const FORMATS = {
  screen: { types: ["image/png", "image/jpeg", "image/webp", "image/svg+xml"], names: "PNG, JPEG, WebP or SVG" },
  print: { types: ["image/png", "image/jpeg"], names: "PNG or JPEG" },
};
type Medium = keyof typeof FORMATS;

async function shrink(file: File): Promise<Blob> {
  const image = await createImageBitmap(file);
  const scale = Math.min(1, MAX_WIDTH / image.width, MAX_HEIGHT / image.height);
  const canvas = new OffscreenCanvas(Math.ceil(image.width * scale), Math.ceil(image.height * scale));
  canvas.getContext("2d")?.drawImage(image, 0, 0, canvas.width, canvas.height);
  return canvas.convertToBlob({ type: "image/png" });
}

async function toDataUrl(file: File, medium: Medium): Promise<string> {
  const { types, names } = FORMATS[medium];
  if (!types.includes(file.type)) throw new Error(`Choose a ${names} image.`);
  const unreadable = () => Promise.reject(new Error("The image could not be read."));
  const image = file.size > MAX_BYTES && file.type !== "image/svg+xml" ? await shrink(file).catch(unreadable) : file;
  if (image.size > MAX_BYTES) throw new Error("The image is larger than 48 KiB. Choose a simpler one.");
  const bytes = new Uint8Array(await image.arrayBuffer());
  return `data:${image.type};base64,${btoa(String.fromCharCode(...bytes))}`;
}

export function LogoField({ name = "logo", medium = "screen" }: { name?: string; medium?: Medium }) {
  const { value, error, onChange } = useField<string>(name, { label: "Logo" });
  const [fileError, setFileError] = useState<string>();
  const choose = (file: File | null) => {
    setFileError(undefined);
    if (file) toDataUrl(file, medium).then(onChange, (failure: Error) => setFileError(failure.message));
  };
  return (
    <Input.Wrapper
      label="Logo"
      labelElement="div"
      description={`${FORMATS[medium].names}. A large image is scaled down.`}
      error={fileError ?? error}
    >
      <Group gap="xs" my={4}>
        {value && medium === "print" && <Image src={value} alt="The logo" h={36} w="auto" bg="white" p={2} />}
        {/* The key empties the input, so that a removed file can be chosen again. */}
        <FileButton key={String(Boolean(value))} accept={FORMATS[medium].types.join(",")} onChange={choose}>
          {(props) => (
            <Button {...props} variant="default" leftSection={<Upload size={15} />}>
              {value ? "Replace logo" : "Upload logo"}
            </Button>
          )}
        </FileButton>
        {value && (
          <Button variant="default" onClick={() => onChange(undefined)}>
            Remove logo
          </Button>
        )}
      </Group>
    </Input.Wrapper>
  );
}
