/* Stands in for zig.exe under Wine, which lacks the file locks that zig's cache needs. It passes its
 * arguments to the same zig for Linux (ZIG), with their paths as Linux sees them (DRIVES holds Wine's drive
 * letters). */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <windows.h>

/* A path is a whole argument, or follows -I or -L. */
static char *for_linux(const char *word)
{
    const size_t size = strlen(word) + sizeof DRIVES + 1;
    const int flag = word[0] == '-' && (word[1] == 'I' || word[1] == 'L') ? 2 : 0;
    const char *path = word + flag;
    char *out = malloc(size);
    if (out == NULL) exit(2);
    if (isalpha((unsigned char)path[0]) && path[1] == ':')
        snprintf(out, size, "%.*s%s/%c%s", flag, word, DRIVES, tolower(path[0]), path + 1);
    else snprintf(out, size, "%s", word);
    for (char *at = out; (at = strchr(at, '\\')) != NULL;) *at = '/';
    return out;
}

int main(int argc, char **argv)
{
    typedef int(WINAPI * spawner)(char *const *argv, int wait);
    const spawner spawn = (spawner)GetProcAddress(GetModuleHandleA("ntdll"), "__wine_unix_spawnvp");
    if (spawn == NULL) return fprintf(stderr, "this program runs only under Wine 7 or later\n"), 2;
    argv[0] = ZIG;
    for (int i = 1; i < argc; i++) argv[i] = for_linux(argv[i]);
    return spawn(argv, 1);
}
